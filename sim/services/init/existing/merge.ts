/**
 * Applies the difference between two generated machine files to the user's own file, leaving every other byte unchanged. Nothing
 * is removed: user code that must be replaced is kept as a comment.
 */
import type { Edit } from "../../nodejs/program/transform/edits.ts";
import type { Node } from "../../nodejs/program/transform/syntax.ts";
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
  /** `base` is the file that `init` would generate if it had found nothing new, and `next` is the file it generates now. */
  readonly base: string;
  readonly next: string;
  /** The `defineSystem` fields that are replaced entirely instead of merged. */
  readonly replaced: readonly string[];
}

type Path = readonly string[];

const GENERATORS = /^(?:routes|openapi|graphql|trpc|recorded)$/;
const TABLES = new Set(["routes", "variables", "bodies", "ids"]);

export function merge(file: string, versions: Versions): { text: string; changes: Change[] } {
  const own = new Source(file, versions.own);
  const [base, next] = [new Source(file, versions.base), new Source(file, versions.next)];
  const changes: Change[] = [];
  const edits = new Map<number, Edit>();
  /** The properties to add to each object. They are keyed by name to avoid duplicates when machines share an object. */
  const additions = new Map<ObjectNode, Map<string, string>>();

  const unindented = (node: Node, start = node.start): string =>
    next.codeOf({ start, end: node.end }).replaceAll(`\n${next.indentAt(node.start)}`, "\n");
  const withComments = (property: PropertyNode): string =>
    unindented(property, next.commentsAbove(property)[0]?.start);
  const note = (action: Change["action"], path: Path, node: Node): void =>
    void changes.push({ action, place: path.join("."), code: unindented(node) });
  const put = (start: number, end: number, code: string): void =>
    void edits.set(start, [start, end, code.replaceAll("\n", `\n${own.indentAt(start)}`)]);
  const isSame = (before: Node | undefined, now: Node): boolean =>
    before !== undefined &&
    base.codeOf(before).replaceAll(/^ +/gm, "") === next.codeOf(now).replaceAll(/^ +/gm, "");

  function replace(mine: PropertyNode, now: PropertyNode, path: Path, isKept: boolean): void {
    if (own.codeOf(mine.value).replaceAll(/\s/g, "") === next.codeOf(now.value).replaceAll(/\s/g, "")) return;
    const todo = own.commentsAbove(mine).find(({ value }) => value.startsWith(" TODO: list the routes"));
    const old = own.codeOf(mine).replaceAll(`\n${own.indentAt(mine.start)}`, "\n");
    const kept = isKept ? `${old.replaceAll(/^/gm, "// ")},\n` : "";
    put((todo ?? mine).start, mine.end, kept + (todo === undefined ? unindented(now) : withComments(now)));
    note("replace", path, now.value);
  }

  function mergeObject(mine: ObjectNode, before: Node | undefined, now: ObjectNode, path: Path): void {
    for (const property of now.properties) {
      const key = property.type === "Property" ? keyOf(property) : undefined;
      if (property.type !== "Property" || key === undefined) continue;
      const [inner, found] = [[...path, key], own.property(mine, key)];
      const old = before?.type === "ObjectExpression" ? base.property(before, key)?.value : undefined;
      const isOperations = inner.join() === "operations";
      if (versions.replaced.includes(inner.join(".")) && found !== undefined) {
        replace(found, property, inner, !/^routes\(\{\s*"GET \/": null,?\s*\}/.test(own.codeOf(found.value)));
      } else if (isSame(old, property.value)) continue;
      else if (found === undefined) add(mine, property, inner, old);
      else if (key === "setup" && property.value.type === "ArrayExpression")
        append(found, property.value, inner);
      else if (isOperations) mergeOperations(found.value, old, property.value);
      else if (
        (path[0] === "operations" && !TABLES.has(key)) ||
        !/^(?:Object|Call|Array)Expression$/.test(property.value.type)
      ) {
        const isData = [...own.usedNames([found.value])].every(
          (name) => name === SECRETS || name === "passwordLogin",
        );
        if (isData || key === "login" || path[0] !== "operations")
          replace(found, property, inner, !isData || key === "login");
        else note("by-hand", inner, property.value);
      } else mergeValue(found.value, old, property.value, inner);
    }
  }

  /** Appends new `setup` steps after the existing ones. */
  function append(
    { value, shorthand }: PropertyNode,
    now: Extract<Node, { type: "ArrayExpression" }>,
    path: Path,
  ): void {
    const mine = own.resolve(value);
    const codes = now.elements.flatMap((each) => (each === null ? [] : unindented(each)));
    const last = mine.type === "ArrayExpression" ? mine.elements.at(-1) : undefined;
    if (last) put(last.end, last.end, codes.map((code) => `,\n${code}`).join(""));
    else if (shorthand) return note("by-hand", path, now);
    else if (mine.type === "ArrayExpression") put(value.start, value.end, unindented(now));
    else {
      const first = `${calleeOf(mine) === "program" ? "" : "..."}${own.codeOf(value)}`;
      put(value.start, value.end, `[${[first, ...codes].join(", ")}]`);
    }
    note("add", path, now);
  }

  function add(mine: ObjectNode, property: PropertyNode, path: Path, old: Node | undefined): void {
    const key = path.at(-1) ?? "";
    const inside = own.comments.filter(({ start, end }) => start > mine.start && end < mine.end);
    // Do not add back a route that the user has commented out.
    if (
      key.includes(" ") &&
      inside.some(({ value }) => value.includes(`${key}"`) || value.includes(`${key}'`))
    )
      return;
    const isHidden = old !== undefined && mine.properties.some(({ type }) => type === "SpreadElement");
    if (isHidden) return note("by-hand", path, property.value);
    const todo = key === "login" ? inside.findIndex(({ value }) => value.trim() === LOGIN_TODO) : -1;
    const last = inside.slice(todo + 1).find(({ value }) => /^ (?:login: .*|\})\),$/.test(value));
    if (todo >= 0 && last !== undefined)
      put(own.text.slice(0, inside[todo]?.start).trimEnd().length, last.end, "");
    const added = additions.get(mine) ?? new Map<string, string>();
    if (!added.has(key)) note("add", path, property.value);
    additions.set(mine, added.set(key, withComments(property)));
  }

  function mergeValue(given: Node, before: Node | undefined, now: Node, path: Path): void {
    const mine = own.resolve(given);
    if (isSame(before, now)) return;
    if (mine.type === "ObjectExpression" && now.type === "ObjectExpression")
      mergeObject(mine, before, now, path);
    else if (
      mine.type === "CallExpression" &&
      now.type === "CallExpression" &&
      calleeOf(mine) === calleeOf(now)
    )
      for (const at of now.arguments.keys()) mergeArgument(mine, before, now, at, path);
    else if (mine.type === "Literal" && now.type === "Literal") {
      put(mine.start, mine.end, unindented(now));
      note("replace", path, now);
    } else note("by-hand", path, now);
  }

  function mergeArgument(
    mine: CallNode,
    before: Node | undefined,
    now: CallNode,
    at: number,
    path: Path,
  ): void {
    const [given, value] = [mine.arguments[at], now.arguments[at]];
    const old = before?.type === "CallExpression" ? before.arguments[at] : undefined;
    if (value === undefined || isSame(old, value)) return;
    if (given !== undefined) return mergeValue(given, old, value, path);
    const isNew = (each: ObjectNode["properties"][number]): each is PropertyNode =>
      each.type === "Property" &&
      !isSame(
        old?.type === "ObjectExpression" ? base.property(old, keyOf(each) ?? "")?.value : undefined,
        each.value,
      );
    const added = value.type === "ObjectExpression" ? value.properties.filter(isNew) : [];
    if (added.length === 0) return;
    for (const each of added) note("add", [...path, keyOf(each) ?? ""], each.value);
    const code = `{\n${added.map((each) => `${withComments(each)},`.replaceAll(/^/gm, "  ")).join("\n")}\n}`;
    const end = mine.arguments.at(-1)?.end ?? mine.end - 1;
    put(end, end, `${mine.arguments.length > 0 ? ", " : ""}${code}`);
  }

  /** Merges the options (the second argument) of `routes()`, `openapi()` and the like. Hand-written operations are left alone. */
  function mergeOperations(given: Node, before: Node | undefined, now: Node): void {
    const [mine, made] = [generatorIn(own, given), generatorIn(next, now)];
    const old = before && generatorIn(base, before);
    if (mine === undefined || made === undefined) return;
    if (calleeOf(mine) === "routes" && calleeOf(made) === "routes")
      mergeArgument(mine, old, made, 0, ["operations"]);
    mergeArgument(mine, old, made, 1, ["operations"]);
  }

  const [mine, now] = [own.system(), next.system() as ObjectNode];
  if (mine === undefined)
    return {
      text: versions.own,
      changes: isSame(base.system(), now)
        ? []
        : [{ action: "by-hand", place: "system", code: unindented(now) }],
    };
  mergeObject(mine, base.system(), now, []);
  const all = [
    ...edits.values(),
    ...[...additions].flatMap(([object, codes]) => insertions(own, object, [...codes.values()])),
  ];
  if (all.length === 0) return { text: versions.own, changes };
  const edited = new Source(file, withEdits(own.text, all));
  return { text: withEdits(edited.text, declarationsFor(edited, own, next)), changes };
}

/** Returns the source code of a machine file's `login` property. */
export function loginCodeOf(file: string, text: string): string | undefined {
  const source = new Source(file, text);
  const operations = source.field("operations");
  const given = operations && generatorIn(source, operations)?.arguments[1];
  const options = given && source.resolve(given);
  const login = options?.type === "ObjectExpression" ? source.property(options, "login") : undefined;
  return login && source.codeOf(login).replaceAll(`\n${source.indentAt(login.start)}`, "\n");
}

function generatorIn(source: Source, node: Node): CallNode | undefined {
  const value = source.resolve(node);
  if (GENERATORS.test(calleeOf(value) ?? "")) return value as CallNode;
  const spreads =
    value.type === "ObjectExpression" ? value.properties.filter((each) => each.type === "SpreadElement") : [];
  return spreads.map(({ argument }) => generatorIn(source, argument)).find(Boolean);
}
