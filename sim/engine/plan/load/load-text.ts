import { plainText } from "@phyxius/text";
import { jsonFlaw, jsonSource, positionAt } from "./load-json.ts";
import { pathText, type Problem, type ParsedSource } from "./load-problem.ts";
import { readYaml } from "./load-yaml.ts";

export interface FileKind {
  /** The kind of file with its article, such as "a scenario". */
  readonly what: string;
  readonly bytesMax: number;
  readonly hint: string;
}

type Read = { readonly source: ParsedSource } | { readonly problems: readonly Problem[] };

/** The size limit for YAML. The parser needs about a second and 200 MB of memory for a file of this size. */
const YAML_BYTES_MAX = 1_048_576;

/** Converts text to content with positions. JSON is parsed as JSON, and everything else as YAML. */
export function readText(given: string, file: string, kind: FileKind): Read {
  const text = withoutFence(plainText(given));
  if (text.length > kind.bytesMax) return fileProblem(file, tooLarge(kind));
  if (text.includes("\0")) return fileProblem(file, `a binary file: expected ${kind.what} as text`);

  const isJson = /^\s*(?:[{[]|\/[/*])/.test(text);
  const read = isJson ? readJson(text, file, kind) : readYamlText(text, file);
  if ("problems" in read) return read;
  const { value } = read.source;
  const isMapping = typeof value === "object" && value !== null && !Array.isArray(value);
  if (isMapping) return read;
  const problem = {
    file,
    position: read.source.locate([], "value"),
    path: "",
    message:
      value === null
        ? `the file is empty: expected ${kind.what}; ${kind.hint}`
        : `expected ${kind.what}: a mapping of names to values`,
  };
  return { problems: [problem] };
}

export function tooLarge({ what, bytesMax }: FileKind): string {
  return `larger than ${bytesMax / 1_048_576} MiB, the most that ${what} may have`;
}

export function fileProblem(file: string, message: string): { problems: Problem[] } {
  return { problems: [{ file, position: null, path: "", message }] };
}

/** Removes the fence around text that was copied from a chat or a README. Lines keep their numbers. */
function withoutFence(text: string): string {
  return text.replace(/^(\s*)```[^\n`]*(\n[^]*\n)```\s*$/, "$1$2");
}

function readYamlText(text: string, file: string): Read {
  if (text.length > YAML_BYTES_MAX) {
    return fileProblem(file, "larger than 1 MiB: a file of this size must be JSON, starting with a brace");
  }
  const read = readYaml(withPlainSpaces(text));
  if ("source" in read) return read;
  return {
    problems: read.problems.map(({ position, path, message }) => ({ file, position, path, message })),
  };
}

/** Text from web pages has non-breaking spaces, which YAML does not accept after a name. */
function withPlainSpaces(text: string): string {
  return text.replaceAll(/(?<=^|[:,{[-])[\u00A0\u2007\u202F\u3000]+/gm, (spaces) =>
    " ".repeat(spaces.length),
  );
}

function readJson(given: string, file: string, kind: FileKind): Read {
  let text = given;
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch (error) {
    text = withoutComments(given);
    try {
      value = JSON.parse(text);
    } catch {
      return readAlmostJson(given, file, kind, (error as SyntaxError).message);
    }
  }
  const flaw = jsonFlaw(text);
  if (flaw === null) return { source: jsonSource(text, value) };
  const { path, offset, message } = flaw;
  return { problems: [{ file, position: positionAt(text, offset), path: pathText(path), message }] };
}

/**
 * Replaces comments, which some editors allow in JSON, with spaces, so that all other text keeps its
 * position. A comment is recognized only between tokens.
 */
function withoutComments(text: string): string {
  return text.replaceAll(STRING_OR_COMMENT, (part) =>
    part.startsWith('"') ? part : part.replaceAll(/[^\n]/g, " "),
  );
}

const STRING_OR_COMMENT =
  /"(?:[^"\\\n]|\\.)*"|(?=\/[/*])(?<=(?:^|[,"{}[\]/]|:\s*(?:true|false|null|-?\d[\d.eE+-]*))[^\S\n]*)(?:\/\/.*|\/\*[^]*?\*\/)/gm;

/**
 * Reads a file that is almost JSON. YAML allows what people often add to JSON by hand, such as a last comma
 * or a comment. If it is no YAML either, the parser that got further explains the problem better.
 *
 * @param complaint the message of `JSON.parse`, such as "Expected ',' or '}' ... in JSON at position 97"
 */
function readAlmostJson(text: string, file: string, kind: FileKind, complaint: string): Read {
  const problemAt = (offset: number, message: string): Read => {
    return { problems: [{ file, position: positionAt(text, offset), path: "", message }] };
  };
  const end = text.trimEnd().length;
  const cutOff = `the file ends in the middle of ${kind.what}: it was cut off; copy it again, or write it again`;
  const [, reason, position] = /^(.*) in JSON at position (\d+)/.exec(complaint) ?? [];
  const jsonOffset = complaint.includes("end of JSON") ? end : Number(position ?? -1);
  if (jsonOffset >= end) return problemAt(end, cutOff);

  const quoteAt = curlyQuoteIn(text);
  if (quoteAt !== null)
    return problemAt(quoteAt, `a curly quote (${text[quoteAt]}): write straight ones (")`);
  const yaml = text.length > YAML_BYTES_MAX ? null : readYaml(withoutComments(text));
  if (yaml !== null && "source" in yaml) return yaml;
  const first = yaml?.problems[0];
  if (first !== undefined && first.offset >= end) return problemAt(end, cutOff);
  if (first !== undefined && first.offset > jsonOffset) {
    const { offset, message } = first;
    return problemAt(offset, message);
  }
  return problemAt(Math.max(0, jsonOffset), `not valid JSON${reason === undefined ? "" : `: ${reason}`}`);
}

/**
 * The position of a name that begins with a typographic quote, as word processors write it. Null if there is
 * none.
 */
function curlyQuoteIn(text: string): number | null {
  for (const match of text.matchAll(/"(?:[^"\\\n]|\\.)*"|[{,]\s*([“”„‘’])/g)) {
    if (match[1] !== undefined) return match.index + match[0].length - 1;
  }
  return null;
}
