/**
 * For `emitDecoratorMetadata`, tsc works out each type's run-time value: `String` for a string enum, `Object`
 * for an interface. A single-file compiler cannot do that, so we first look up type names in the project's
 * files and replace them with plain types.
 */
import type { ESTree } from "rolldown/utils";
import { memoized } from "../../../../engine/kernel/collections.ts";
import { resolveInProject } from "../resolve/resolve.ts";
import { isTypeScript } from "../resolve/tsconfig.ts";
import { cached } from "../../../../engine/files/disk-cache.ts";
import { applyEdits, type Edit } from "../../../../engine/instrument/edits.ts";
import { importedName, nameOf, type Node, parse, walk } from "../../../../engine/files/syntax.ts";
import { readInputText } from "../../files/inputs.ts";

/** A TypeScript type: the source text of a built-in type, a type name to look up, or a union as an array. */
type Type = string | { readonly name: string; readonly from?: string } | Type[];

/**
 * Stands for a class or a package's export. These types are left alone, because the compiler's run-time check
 * handles them.
 */
const VALUE = "value";
const OBJECT = "{}";
const DEPTH_MAX = 32;

interface Declarations {
  readonly local: [name: string, type: Type][];
  readonly exported: [name: string, type: Type][];
  readonly stars: string[];
  /** The type references in the signatures of class members. */
  readonly uses: Edit[];
}

const PLAIN: Readonly<Record<string, string>> = {
  TSStringKeyword: "string",
  TSTemplateLiteralType: "string",
  TemplateLiteral: "string",
  TSNumberKeyword: "number",
  UnaryExpression: "number",
  TSBooleanKeyword: "boolean",
  TSBigIntKeyword: "bigint",
  TSSymbolKeyword: "symbol",
  TSArrayType: "[]",
  TSTupleType: "[]",
  TSFunctionType: "(()=>0)",
  TSNullKeyword: "null",
  TSUndefinedKeyword: "undefined",
};

function typeOf(node: Node): Type {
  if (node.type === "Literal") return typeof node.value;
  if (node.type === "TSLiteralType") return typeOf(node.literal);
  if (node.type === "TSUnionType") return node.types.map(typeOf);
  if (node.type === "TSTypeOperator")
    return node.operator === "keyof" ? "string" : typeOf(node.typeAnnotation);
  if (node.type === "TSParenthesizedType" || node.type === "TSTypeAliasDeclaration")
    return typeOf(node.typeAnnotation);
  // A branded type such as `string & Brand` is treated as its primitive.
  if (node.type === "TSIntersectionType")
    return node.types.map(({ type }) => PLAIN[type]).find(Boolean) ?? OBJECT;
  if (node.type === "TSTypeReference" && node.typeName.type === "Identifier") {
    return node.typeName.name === "Array" ? "[]" : [{ name: node.typeName.name }];
  }
  if (node.type === "TSEnumDeclaration") {
    return node.body.members.map(({ initializer }) =>
      initializer !== null && typeOf(initializer) === "string" ? "string" : "number",
    );
  }
  return node.type === "ClassDeclaration" ? VALUE : (PLAIN[node.type] ?? OBJECT);
}

const DECLARING: ReadonlySet<string> = new Set([
  "TSTypeAliasDeclaration",
  "TSInterfaceDeclaration",
  "TSEnumDeclaration",
  "ClassDeclaration",
]);

function declare(found: Declarations, node: Node | null): string | undefined {
  if (node === null || !DECLARING.has(node.type)) return undefined;
  const name = (node as ESTree.Class).id?.name;
  // A class takes precedence over an interface of the same name.
  if (name !== undefined)
    found.local[node.type === "ClassDeclaration" ? "unshift" : "push"]([name, typeOf(node)]);
  return name;
}

/**
 * Treats `const A = B; type A = B & C` as a class alias. A schema with an inferred type of the same name does
 * not count.
 */
function declareAliases(found: Declarations, statements: readonly Node[]): void {
  const declared = statements.map((each) =>
    each.type === "ExportNamedDeclaration" ? each.declaration : each,
  );
  for (const { id, init } of declared.flatMap((each) =>
    each?.type === "VariableDeclaration" ? each.declarations : [],
  )) {
    const value = init?.type === "TSAsExpression" ? init.expression : init;
    const isAlias = id.type === "Identifier" && value?.type === "Identifier";
    if (isAlias && found.local.some(([name]) => name === id.name)) found.local.unshift([id.name, VALUE]);
  }
}

function readStatement(found: Declarations, node: Node): void {
  if (node.type === "ImportDeclaration") {
    for (const each of node.specifiers)
      found.local.push([each.local.name, { name: importedName(each) ?? "*", from: node.source.value }]);
  } else if (node.type === "ExportAllDeclaration") {
    if (node.exported === null) found.stars.push(node.source.value);
  } else if (node.type === "ExportDefaultDeclaration") {
    const name =
      node.declaration.type === "Identifier" ? node.declaration.name : declare(found, node.declaration);
    if (name !== undefined) found.exported.push(["default", { name }]);
  } else if (node.type === "ExportNamedDeclaration") {
    const name = declare(found, node.declaration);
    if (name !== undefined) found.exported.push([name, { name }]);
    const source = node.source === null ? {} : { from: node.source.value };
    for (const each of node.specifiers)
      found.exported.push([nameOf(each.exported), { name: nameOf(each.local), ...source }]);
  } else declare(found, node);
}

function usesIn(node: Node | null | undefined): Edit[] {
  if (node === null || node === undefined) return [];
  if (node.type === "TSTypeReference")
    return node.typeName.type === "Identifier" ? [[node.start, node.end, node.typeName.name]] : [];
  if (node.type === "MethodDefinition") return [...node.value.params, node.value.returnType].flatMap(usesIn);
  if (node.type === "TSParameterProperty") return usesIn(node.parameter);
  if (node.type === "AssignmentPattern") return usesIn(node.left);
  if (node.type === "TSUnionType") return node.types.flatMap(usesIn);
  return "typeAnnotation" in node && node.type !== "TSTypeOperator" ? usesIn(node.typeAnnotation) : [];
}

function readDeclarations(file: string, text: string): Declarations {
  return cached(["declarations", file, text], () => {
    const { program } = parse(file, text, { sourceType: "unambiguous" });
    const found: Declarations = { local: [], exported: [], stars: [], uses: [] };
    for (const statement of program.body) readStatement(found, statement);
    declareAliases(found, program.body);
    walk(
      program,
      (node) => void (node.type === "ClassBody" && found.uses.push(...node.body.flatMap(usesIn))),
    );
    return found;
  });
}

const declarations = new Map<string, Declarations>();

function declarationsOf(file: string): Declarations {
  return memoized(declarations, file, () => readDeclarations(file, readInputText(file)));
}

function plainType(file: string, type: Type | undefined, depth: number): string {
  if (type === undefined || depth > DEPTH_MAX) return VALUE;
  if (typeof type === "string") return type;
  if (Array.isArray(type)) {
    const members = new Set(type.map((each) => plainType(file, each, depth + 1)));
    return members.has(VALUE) ? OBJECT : [...members].join("|") || "number";
  }
  if (type.from === undefined) {
    return plainType(file, declarationsOf(file).local.find(([name]) => name === type.name)?.[1], depth + 1);
  }
  const other = resolveInProject(type.from, file);
  if (other === null) return declaredType(file, type.from, type.name, depth);
  const [owner = other, exported] = findExport(other, type.name, new Set()) ?? [];
  return plainType(owner, exported, depth + 1);
}

/**
 * Looks up a type in a `.d.ts` file. Such a file has no run-time values, and also exports declarations that
 * lack `export`.
 */
function declaredType(file: string, from: string, name: string, depth: number): string {
  const other =
    resolveInProject(from.replace(/(?:\.d)?(?:\.([cm]?)js)?$/, ".d.$1ts"), file) ??
    resolveInProject(`${from}/index.d.ts`, file);
  if (other === null) return OBJECT;
  const [owner, exported] = findExport(other, name, new Set()) ?? [other, { name }];
  const type = plainType(owner, exported, depth + 1);
  return type === VALUE ? OBJECT : type;
}

function findExport(
  file: string | null,
  name: string,
  seen: Set<string>,
): readonly [string, Type] | undefined {
  if (file === null || !isTypeScript(file) || seen.has(file)) return undefined;
  seen.add(file);
  const { exported, stars } = declarationsOf(file);
  const own = exported.find(([each]) => each === name);
  if (own !== undefined) return [file, own[1]];
  return stars.map((star) => findExport(resolveInProject(star, file), name, seen)).find(Boolean);
}

export function withRuntimeTypes(file: string, text: string): string {
  const own = readDeclarations(file, text);
  declarations.set(file, own);
  const edits = own.uses.map(([start, end, name]): Edit => [start, end, plainType(file, { name }, 0)]);
  return applyEdits(
    text,
    edits.filter(([, , type]) => type !== VALUE),
  ).code;
}
