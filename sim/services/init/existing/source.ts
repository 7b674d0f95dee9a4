/**
 * Finds the parts of a machine file in its syntax tree, following references to constants and object spreads.
 */
import type { ESTree } from "rolldown/utils";
import { type Node, parse, walk } from "../../../engine/files/syntax.ts";

export type ObjectNode = ESTree.ObjectExpression;
export type CallNode = ESTree.CallExpression;
export type PropertyNode = ESTree.ObjectProperty;

export class Source {
  readonly text: string;
  readonly statements: readonly Node[];
  readonly comments: readonly { readonly start: number; readonly end: number; readonly value: string }[];
  readonly declarations = new Map<string, Node>();
  private readonly constants = new Map<string, Node>();

  constructor(file: string, text: string) {
    const { program, comments } = parse(file, text, { sourceType: "module" });
    [this.text, this.statements, this.comments] = [text, program.body, comments];
    for (const statement of program.body) {
      const node = statement.type === "ExportNamedDeclaration" ? statement.declaration : statement;
      if (node?.type === "ImportDeclaration")
        for (const { local } of node.specifiers) this.declarations.set(local.name, statement);
      if (node?.type === "FunctionDeclaration") this.declarations.set(node.id?.name ?? "", statement);
      for (const { id, init } of node?.type === "VariableDeclaration" ? node.declarations : []) {
        if (id.type !== "Identifier") continue;
        this.declarations.set(id.name, statement);
        if (init !== null) this.constants.set(id.name, init);
      }
    }
  }

  codeOf({ start, end }: { readonly start: number; readonly end: number }): string {
    return this.text.slice(start, end);
  }

  indentAt(offset: number): string {
    return /^[ \t]*/.exec(this.text.slice(this.text.lastIndexOf("\n", offset - 1) + 1))?.[0] ?? "";
  }

  /**
   * Returns the underlying expression, after unwrapping type assertions and parentheses and following
   * constants.
   */
  resolve(node: Node): Node {
    if (
      node.type === "TSAsExpression" ||
      node.type === "TSSatisfiesExpression" ||
      node.type === "ParenthesizedExpression"
    )
      return this.resolve(node.expression);
    const value = node.type === "Identifier" ? this.constants.get(node.name) : undefined;
    return value === undefined || value.start > node.start ? node : this.resolve(value);
  }

  /** Returns the object literal that is passed to `defineSystem`. */
  system(): ObjectNode | undefined {
    const exported = this.constants.get("system");
    const value = exported && this.resolve(exported);
    const [argument] = value?.type === "CallExpression" ? value.arguments : [value];
    const object = argument && this.resolve(argument);
    return object?.type === "ObjectExpression" ? object : undefined;
  }

  /** Returns the resolved value of a field of the `defineSystem` argument. */
  field(name: string): Node | undefined {
    const property = this.property(this.system(), name);
    return property && this.resolve(property.value);
  }

  /** Finds a property by name, also inside spreads. As in JavaScript, the last one wins. */
  property(object: Node | undefined, name: string): PropertyNode | undefined {
    if (object?.type !== "ObjectExpression") return undefined;
    for (const each of object.properties.toReversed()) {
      if (each.type === "Property" && keyOf(each) === name) return each;
      const found =
        each.type === "SpreadElement" ? this.property(this.resolve(each.argument), name) : undefined;
      if (found !== undefined) return found;
    }
    return undefined;
  }

  commentsAbove(node: Node): Source["comments"] {
    const above = [];
    let { start } = node;
    for (const comment of this.comments.toReversed()) {
      if (comment.end > start) continue;
      const isOwnLine = this.text.startsWith(
        this.indentAt(comment.start) + "/",
        this.text.lastIndexOf("\n", comment.start) + 1,
      );
      if (!isOwnLine || this.text.slice(comment.end, start).trim() !== "") break;
      above.unshift(comment);
      ({ start } = comment);
    }
    return above;
  }

  /** Returns the identifiers that `nodes` use, ignoring import statements and property names. */
  usedNames(nodes = this.statements): Set<string> {
    const [names, fields] = [new Set<string>(), new Set<Node>()];
    for (const statement of nodes.filter(({ type }) => type !== "ImportDeclaration"))
      walk(statement, (node) => {
        if (node.type === "Property" && !node.computed && !node.shorthand) fields.add(node.key);
        if (node.type === "MemberExpression" && !node.computed) fields.add(node.property);
        if (node.type === "Identifier" && !fields.has(node)) names.add(node.name);
      });
    return names;
  }
}

export const keyOf = ({ key, computed }: PropertyNode): string | undefined =>
  key.type === "Literal" ? String(key.value) : key.type === "Identifier" && !computed ? key.name : undefined;

export const calleeOf = (node: Node | undefined): string | undefined =>
  node?.type === "CallExpression" && node.callee.type === "Identifier" ? node.callee.name : undefined;
