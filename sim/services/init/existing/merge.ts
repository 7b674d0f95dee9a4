/**
 * Applies the difference between two generated machine files to the user's own file, leaving every other byte
 * unchanged. Nothing is removed: user code that must be replaced is kept as a comment.
 */
import type { Edit } from "../../../engine/instrument/edits.ts";
import type { Node } from "../../../engine/files/syntax.ts";
import { SECRETS } from "../code-text.ts";
import { LOGIN_TODO } from "../machine-file.ts";
import { calleeOf, type CallNode, keyOf, type ObjectNode, type PropertyNode, Source } from "./source.ts";
import { declarationsFor, insertions, withEdits } from "./text-edits.ts";

export interface Change {
  /** `by-hand` means that the user must make the change, because their file computes that value. */
  readonly action: "add" | "replace" | "by-hand";
  /** The path of the changed property, such as `machines.api.env.PORT`. */
  readonly place: string;
  readonly code: string;
}

export interface Versions {
  /** The text of the user's file, as returned by `readUserText`. */
  readonly own: string;
  /**
   * `base` is the file that `init` would generate if it had found nothing new, and `next` is the file it
   * generates now.
   */
  readonly base: string;
  readonly next: string;
  /** The `defineSystem` fields that are replaced entirely instead of merged. */
  readonly replaced: readonly string[];
}

type Path = readonly string[];

const GENERATORS = /^(?:routes|openapi|graphql|trpc|recorded)$/;
const TABLES = new Set(["routes", "variables", "bodies", "ids"]);

export function merge(file: string, versions: Versions): { text: string; changes: Change[] } {
  const merger = new Merger(file, versions);
  const { own, next, changes } = merger;
  const edits = merger.findEdits();
  if (edits.length === 0) return { text: versions.own, changes };
  const edited = new Source(file, withEdits(own.text, edits));
  return { text: withEdits(edited.text, declarationsFor(edited, own, next)), changes };
}

/**
 * Walks the three versions together. In its methods, `mine` is a node of `own`, `before` of `base`, and `now`
 * of `next`.
 */
class Merger {
  readonly own: Source;
  readonly next: Source;
  readonly changes: Change[] = [];
  private readonly base: Source;
  private readonly replaced: Versions["replaced"];
  private readonly edits = new Map<number, Edit>();
  /**
   * The properties to add to each object. They are keyed by name to avoid duplicates when machines share an
   * object.
   */
  private readonly additions = new Map<ObjectNode, Map<string, string>>();

  constructor(file: string, { own, base, next, replaced }: Versions) {
    this.own = new Source(file, own);
    this.base = new Source(file, base);
    this.next = new Source(file, next);
    this.replaced = replaced;
  }

  findEdits(): Edit[] {
    const [mine, before, now] = [this.own.system(), this.base.system(), this.next.system() as ObjectNode];
    if (mine !== undefined) this.mergeObject(mine, before, now, []);
    else if (!this.isSame(before, now)) this.note("by-hand", ["system"], now);
    return [
      ...this.edits.values(),
      ...[...this.additions].flatMap(([object, codes]) => insertions(this.own, object, [...codes.values()])),
    ];
  }

  private mergeObject(mine: ObjectNode, before: Node | undefined, now: ObjectNode, path: Path): void {
    for (const property of now.properties) {
      const key = property.type === "Property" ? keyOf(property) : undefined;
      if (property.type !== "Property" || key === undefined) continue;
      const [inner, found] = [[...path, key], this.own.property(mine, key)];
      const old = this.base.property(before, key)?.value;
      const isOperations = inner.join() === "operations";
      if (this.replaced.includes(inner.join(".")) && found !== undefined) {
        const isPlaceholder = /^routes\(\{\s*"GET \/": null,?\s*\}/.test(this.own.codeOf(found.value));
        this.replace(found, property, inner, !isPlaceholder);
      } else if (this.isSame(old, property.value)) continue;
      else if (found === undefined) this.add(mine, property, inner, old);
      else if (key === "setup" && property.value.type === "ArrayExpression")
        this.append(found, property.value, inner);
      else if (isOperations) this.mergeOperations(found.value, old, property.value);
      else if (
        (path[0] === "operations" && !TABLES.has(key)) ||
        !/^(?:Object|Call|Array)Expression$/.test(property.value.type)
      ) {
        const isData = [...this.own.usedNames([found.value])].every(
          (name) => name === SECRETS || name === "passwordLogin",
        );
        if (isData || key === "login" || path[0] !== "operations")
          this.replace(found, property, inner, !isData || key === "login");
        else this.note("by-hand", inner, property.value);
      } else this.mergeValue(found.value, old, property.value, inner);
    }
  }

  private mergeValue(given: Node, before: Node | undefined, now: Node, path: Path): void {
    const mine = this.own.resolve(given);
    if (this.isSame(before, now)) return;
    if (mine.type === "ObjectExpression" && now.type === "ObjectExpression")
      this.mergeObject(mine, before, now, path);
    else if (
      mine.type === "CallExpression" &&
      now.type === "CallExpression" &&
      calleeOf(mine) === calleeOf(now)
    )
      for (const at of now.arguments.keys()) this.mergeArgument(mine, before, now, at, path);
    else if (mine.type === "Literal" && now.type === "Literal") {
      this.put(mine.start, mine.end, this.unindented(now));
      this.note("replace", path, now);
    } else this.note("by-hand", path, now);
  }

  private mergeArgument(
    mine: CallNode,
    before: Node | undefined,
    now: CallNode,
    at: number,
    path: Path,
  ): void {
    const [given, value] = [mine.arguments[at], now.arguments[at]];
    const old = before?.type === "CallExpression" ? before.arguments[at] : undefined;
    if (value === undefined || this.isSame(old, value)) return;
    if (given !== undefined) return this.mergeValue(given, old, value, path);
    const isNew = (each: ObjectNode["properties"][number]): each is PropertyNode =>
      each.type === "Property" && !this.isSame(this.base.property(old, keyOf(each) ?? "")?.value, each.value);
    const added = value.type === "ObjectExpression" ? value.properties.filter(isNew) : [];
    if (added.length === 0) return;
    for (const each of added) this.note("add", [...path, keyOf(each) ?? ""], each.value);
    const code = `{\n${added.map((each) => `${this.withComments(each)},`.replaceAll(/^/gm, "  ")).join("\n")}\n}`;
    const end = mine.arguments.at(-1)?.end ?? mine.end - 1;
    this.put(end, end, `${mine.arguments.length > 0 ? ", " : ""}${code}`);
  }

  /**
   * Merges the options (the second argument) of `routes()`, `openapi()` and the like. Hand-written operations
   * are left alone.
   */
  private mergeOperations(given: Node, before: Node | undefined, now: Node): void {
    const [mine, made] = [generatorIn(this.own, given), generatorIn(this.next, now)];
    const old = before && generatorIn(this.base, before);
    if (mine === undefined || made === undefined) return;
    if (calleeOf(mine) === "routes" && calleeOf(made) === "routes")
      this.mergeArgument(mine, old, made, 0, ["operations"]);
    this.mergeArgument(mine, old, made, 1, ["operations"]);
  }

  private replace(mine: PropertyNode, now: PropertyNode, path: Path, isKept: boolean): void {
    if (
      this.own.codeOf(mine.value).replaceAll(/\s/g, "") === this.next.codeOf(now.value).replaceAll(/\s/g, "")
    )
      return;
    const todo = this.own.commentsAbove(mine).find(({ value }) => value.startsWith(" TODO: list the routes"));
    const old = this.own.codeOf(mine).replaceAll(`\n${this.own.indentAt(mine.start)}`, "\n");
    const kept = isKept ? `${old.replaceAll(/^/gm, "// ")},\n` : "";
    const code = todo === undefined ? this.unindented(now) : this.withComments(now);
    this.put((todo ?? mine).start, mine.end, kept + code);
    this.note("replace", path, now.value);
  }

  /** Appends new `setup` steps after the existing ones. */
  private append(
    { value, shorthand }: PropertyNode,
    now: Extract<Node, { type: "ArrayExpression" }>,
    path: Path,
  ): void {
    const mine = this.own.resolve(value);
    const codes = now.elements.flatMap((each) => (each === null ? [] : this.unindented(each)));
    const last = mine.type === "ArrayExpression" ? mine.elements.at(-1) : undefined;
    if (last) this.put(last.end, last.end, codes.map((code) => `,\n${code}`).join(""));
    else if (shorthand) return this.note("by-hand", path, now);
    else if (mine.type === "ArrayExpression") this.put(value.start, value.end, this.unindented(now));
    else {
      const first = `${calleeOf(mine) === "program" ? "" : "..."}${this.own.codeOf(value)}`;
      this.put(value.start, value.end, `[${[first, ...codes].join(", ")}]`);
    }
    this.note("add", path, now);
  }

  private add(mine: ObjectNode, property: PropertyNode, path: Path, old: Node | undefined): void {
    const key = path.at(-1) ?? "";
    const inside = this.own.comments.filter(({ start, end }) => start > mine.start && end < mine.end);
    // Do not add back a route that the user has commented out.
    const isCommentedOut = inside.some(({ value }) => value.includes(`${key}"`) || value.includes(`${key}'`));
    if (key.includes(" ") && isCommentedOut) return;
    const isHidden = old !== undefined && mine.properties.some(({ type }) => type === "SpreadElement");
    if (isHidden) return this.note("by-hand", path, property.value);
    const todo = key === "login" ? inside.findIndex(({ value }) => value.trim() === LOGIN_TODO) : -1;
    const last = inside.slice(todo + 1).find(({ value }) => /^ (?:login: .*|\})\),$/.test(value));
    if (todo >= 0 && last !== undefined)
      this.put(this.own.text.slice(0, inside[todo]?.start).trimEnd().length, last.end, "");
    const added = this.additions.get(mine) ?? new Map<string, string>();
    if (!added.has(key)) this.note("add", path, property.value);
    this.additions.set(mine, added.set(key, this.withComments(property)));
  }

  private unindented(node: Node, start = node.start): string {
    return this.next.codeOf({ start, end: node.end }).replaceAll(`\n${this.next.indentAt(node.start)}`, "\n");
  }

  private withComments(property: PropertyNode): string {
    return this.unindented(property, this.next.commentsAbove(property)[0]?.start);
  }

  private note(action: Change["action"], path: Path, node: Node): void {
    this.changes.push({ action, place: path.join("."), code: this.unindented(node) });
  }

  private put(start: number, end: number, code: string): void {
    this.edits.set(start, [start, end, code.replaceAll("\n", `\n${this.own.indentAt(start)}`)]);
  }

  private isSame(before: Node | undefined, now: Node): boolean {
    const plain = (code: string): string => code.replaceAll(/^ +/gm, "");
    return before !== undefined && plain(this.base.codeOf(before)) === plain(this.next.codeOf(now));
  }
}

/** Returns the source code of a machine file's `login` property. */
export function loginCodeOf(file: string, text: string): string | undefined {
  const source = new Source(file, text);
  const operations = source.field("operations");
  const given = operations && generatorIn(source, operations)?.arguments[1];
  const login = source.property(given && source.resolve(given), "login");
  return login && source.codeOf(login).replaceAll(`\n${source.indentAt(login.start)}`, "\n");
}

function generatorIn(source: Source, node: Node): CallNode | undefined {
  const value = source.resolve(node);
  if (GENERATORS.test(calleeOf(value) ?? "")) return value as CallNode;
  const spreads =
    value.type === "ObjectExpression" ? value.properties.filter((each) => each.type === "SpreadElement") : [];
  return spreads.map(({ argument }) => generatorIn(source, argument)).find(Boolean);
}
