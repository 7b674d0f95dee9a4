import {
  type Document,
  isAlias,
  isMap,
  isScalar,
  isSeq,
  LineCounter,
  type Node,
  parseDocument,
  type YAMLError,
} from "yaml";
import { DEPTH_MAX, FLAWS } from "./load-json.ts";
import { pathText, type Path, type Position, type ParsedSource } from "./load-problem.ts";

export interface SyntaxProblem {
  readonly position: Position;
  readonly path: string;
  readonly message: string;
  /** The index in the text. It distinguishes a text that was cut off from one with an error in the middle. */
  readonly offset: number;
}

type Read = { readonly source: ParsedSource } | { readonly problems: readonly SyntaxProblem[] };

/**
 * The alias limit: enough for hand-written files, but too low for a "billion laughs" attack with nested
 * aliases.
 */
const ALIASES_MAX = 100;

/** Reads YAML 1.2, which includes JSON, and keeps all positions. */
export function readYaml(text: string): Read {
  try {
    const result = read(text);
    if ("source" in result) return result;
    const lines = text.split("\n");
    return {
      problems: result.problems.map((each) => withoutSecret(each, lines[each.position.line - 1] ?? "")),
    };
  } catch (error) {
    // The parser is recursive, so a text of nothing but brackets exhausts the stack.
    if (!(error instanceof RangeError)) throw error;
    return { problems: [{ ...start, message: FLAWS.deep }] };
  }
}

/** Replaces a syntax error's message if it might quote a password or secret from an inline configuration. */
function withoutSecret(problem: SyntaxProblem, line: string): SyntaxProblem {
  if (!/(?:password|secret)["']?\s*:/i.test(line.slice(0, problem.position.column))) return problem;
  return { ...problem, message: "invalid YAML in or after a secret: put its value in single quotes" };
}

const start = { position: { line: 1, column: 1 }, path: "", offset: 0 };

function read(text: string): Read {
  const lineCounter = new LineCounter();
  // Turn off the parser's check for duplicate keys, which takes quadratic time. `inspect` finds them instead.
  const document = parseDocument(text, { lineCounter, prettyErrors: false, uniqueKeys: false });
  const positionOf = (offset: number): Position => {
    const { line, col } = lineCounter.linePos(offset);
    return { line, column: col };
  };

  const [error] = [...document.errors, ...document.warnings].sort((a, b) => a.pos[0] - b.pos[0]);
  if (error !== undefined) {
    const offset = error.pos[0];
    return { problems: [{ position: positionOf(offset), path: "", offset, message: syntaxMessage(error) }] };
  }

  const problems: SyntaxProblem[] = [];
  const complain = (node: Node, path: Path, message: string): void => {
    const offset = offsetOf(node);
    problems.push({ position: positionOf(offset), path: pathText(path), offset, message });
  };
  inspect(document.contents, [], new Set(), { document, complain });
  if (problems.length > 0) return { problems };

  let value: unknown;
  try {
    value = document.toJS({ maxAliasCount: ALIASES_MAX });
  } catch (error) {
    if (!(error instanceof ReferenceError)) throw error;
    const message = error.message.startsWith("Unresolved alias")
      ? `${error.message.slice("Unresolved alias (the anchor must be set before the alias): ".length)}: no anchor`
      : `more than ${ALIASES_MAX} aliases: write the values out`;
    return { problems: [{ ...start, message }] };
  }

  return {
    source: {
      value,
      locate: (path, at) => positionOf(offsetOfPath(document, path, at)),
    },
  };
}

interface Inspection {
  readonly document: Document;
  readonly complain: (node: Node, path: Path, message: string) => void;
}

/**
 * Reports what YAML allows but cache-sim does not: duplicate keys, keys that are not scalars, and circular
 * aliases.
 */
function inspect(node: unknown, path: Path, around: ReadonlySet<unknown>, inspection: Inspection): void {
  const { document, complain } = inspection;
  if (isAlias(node)) {
    const target = node.resolve(document);
    if (target === undefined) complain(node, path, `*${node.source} has no anchor &${node.source} before it`);
    else if (around.has(target)) complain(node, path, `*${node.source} contains itself`);
    return;
  }
  if (!isMap(node) && !isSeq(node)) return;
  if (path.length >= DEPTH_MAX) return complain(node, [], FLAWS.deep);
  const inside = new Set(around).add(node);
  if (isSeq(node)) {
    for (const [index, item] of node.items.entries()) inspect(item, [...path, index], inside, inspection);
    return;
  }
  const seen = new Set<string>();
  for (const { key, value } of node.items) {
    if (!isScalar(key)) {
      complain((key ?? node) as Node, path, "expected a plain name before the colon");
      continue;
    }
    const name = String(key.value);
    if (name === "__proto__") complain(key, [...path, name], FLAWS.forbidden);
    else if (seen.has(name)) complain(key, [...path, name], FLAWS.duplicate);
    seen.add(name);
    inspect(value, [...path, name], inside, inspection);
  }
}

function offsetOfPath(document: Document, path: Path, at: "key" | "value"): number {
  let node: unknown = document.contents;
  let offset = offsetOf(document.contents);
  for (const [depth, part] of path.entries()) {
    if (isAlias(node)) node = node.resolve(document);
    if (isSeq(node)) {
      const item = node.items[Number(part)] as Node | undefined;
      if (item === undefined) return offset;
      node = item;
      offset = offsetOf(item);
      continue;
    }
    const pair = isMap(node)
      ? node.items.find(({ key }) => isScalar(key) && String(key.value) === part)
      : null;
    if (!pair) return offset;
    node = pair.value;
    // Move to the value's position only at the end of the path. Until then use the key's position, so that a
    // missing field is reported at the name of the mapping that lacks it.
    const isWanted = depth === path.length - 1 && at === "value" && node !== null;
    offset = offsetOf((isWanted ? node : pair.key) as Node);
  }
  return offset;
}

function offsetOf(node: Node | null): number {
  return node?.range?.[0] ?? 0;
}

const SYNTAX_MESSAGES: Readonly<Record<string, string>> = {
  TAB_AS_INDENT: "a tab cannot indent YAML: use spaces",
  MULTIPLE_DOCS: 'expected one document, got another one after "---"',
  BLOCK_AS_IMPLICIT_KEY: "a second colon on one line: put a text that has a colon in quotes",
};

function syntaxMessage({ code, message }: YAMLError): string {
  // The parser reports an exhausted stack as a syntax error.
  if (message.includes("call stack")) return FLAWS.deep;
  return SYNTAX_MESSAGES[code] ?? message;
}
