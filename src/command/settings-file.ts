/**
 * Reads the YAML file given by `--config`. Each value is taken as the text that was typed, so `007` is not
 * converted to a number.
 *
 * YAML silently drops parts of a value: `#x` is a comment, `&x` an anchor, and `!x` a tag. That could leave a
 * server without its password, so this module works on the syntax tree and rejects them. Its error messages
 * never quote a value, which is why it does not pass on the parser's messages.
 */
import { readFileSync, statSync } from "node:fs";
import { createRequire } from "node:module";
import { decodeText, TextError } from "@phyxius/text";
import type * as Yaml from "yaml";
import type { Document, ErrorCode, Pair, ParsedNode, Scalar } from "yaml";
import { messageOf } from "../base/errors.ts";
import { didYouMean } from "../base/names.ts";
import { UsageError } from "./usage-error.ts";

export interface SettingSyntax {
  readonly parse: (text: string, isQuoted?: boolean) => unknown;
  /** A secret or a certificate must have a value. Any other setting without one keeps its default. */
  readonly kind?: "secret" | "certificate" | "list" | "switch";
}

interface Source {
  readonly text: string;
  readonly document: Document.Parsed;
}

/**
 * The YAML package is loaded on first use, because it has about 70 files and most nodes start without
 * `--config`.
 */
const yaml = (): typeof Yaml => createRequire(import.meta.url)("yaml") as typeof Yaml;

const BYTES_MAX = 1_048_576;
const QUOTE = "put the value in single quotes";
const EXPECTED_LINES = 'expected lines such as "port: 6379"';

const SYNTAX_ERRORS: Readonly<Partial<Record<ErrorCode, string>>> = {
  TAB_AS_INDENT: "expected spaces, got a tab",
  BAD_DQ_ESCAPE: "expected single quotes around a value with a backslash, got double quotes",
};
const SYNTAX_ERROR = `${EXPECTED_LINES}, with single quotes around a value that has punctuation, got invalid YAML`;

/** Artifacts of text pasted from a web page or a chat, each with its error message. */
const PASTED: readonly (readonly [pattern: RegExp, cause: string])[] = [
  [/^```/m, "a Markdown fence (```): remove that line and the last one"],
  [
    /^ *(?:[\w-]+:? ?)?\u00A0(?=.*\S)/m,
    "a no-break space, which YAML does not take for a space: type a plain one",
  ],
];

/**
 * @param fields the settings, keyed by their names in the file, such as `max-memory`
 * @returns the parsed values, keyed by the same names
 * @throws UsageError
 */
export function readSettingsFile(
  file: string,
  fields: ReadonlyMap<string, SettingSyntax>,
): Map<string, unknown> {
  try {
    if (statSync(file).size > BYTES_MAX)
      throw new UsageError("expected a file of settings, of 1 MiB at most");
    return parseSettings(decodeText(readFileSync(file)), fields);
  } catch (error) {
    if (!(error instanceof TextError)) throw new UsageError(`--config ${file}: ${messageOf(error)}`);
    throw new UsageError(`--config ${error.describe(file)}`);
  }
}

function parseSettings(text: string, fields: ReadonlyMap<string, SettingSyntax>): Map<string, unknown> {
  const lineCounter = new (yaml().LineCounter)();
  const at = (offset: number): string => `at line ${lineCounter.linePos(offset).line}`;
  for (const [pattern, cause] of PASTED) {
    const offset = text.search(pattern);
    if (offset >= 0) throw new UsageError(`${cause} (at line ${text.slice(0, offset).split("\n").length})`);
  }
  const documents = yaml().parseAllDocuments(text, { lineCounter, prettyErrors: false, uniqueKeys: false });
  const [error] = documents.flatMap(({ errors }) => errors);
  if (error !== undefined) {
    const [offset] = error.pos;
    const place = `${at(offset)}, column ${lineCounter.linePos(offset).col}`;
    throw new UsageError(`${SYNTAX_ERRORS[error.code] ?? SYNTAX_ERROR} ${place}`);
  }
  const values = new Map<string, unknown>();
  const [document, second] = documents.filter(({ contents }) => !isNull(contents));
  if (document === undefined) return values;
  if (second !== undefined) {
    throw new UsageError(`a second YAML document begins ${at(second.range[0])}: remove the "---"`);
  }
  if (!yaml().isMap(document.contents)) throw new UsageError(EXPECTED_LINES);
  const offsets = new Map<string, number>();
  for (const pair of document.contents.items) {
    const [offset] = pair.key.range;
    const [name, field] = fieldOf(pair, fields, at(offset));
    const earlier = offsets.get(name);
    if (earlier !== undefined) throw new UsageError(`${name}: set twice, ${at(earlier)} and ${at(offset)}`);
    offsets.set(name, offset);
    try {
      const value = valueOf(pair.value, name, field, { text, document });
      if (value !== undefined) values.set(name, value);
    } catch (problem) {
      throw new UsageError(`${name}: ${messageOf(problem)} (${at(offset)})`);
    }
  }
  return values;
}

/** `max-memory` may also be written `maxmemory`, as in redis.conf, `maxMemory` or `MAX_MEMORY`. */
function fieldOf(
  { key, value }: Pair<ParsedNode, ParsedNode | null>,
  fields: ReadonlyMap<string, SettingSyntax>,
  place: string,
): [string, SettingSyntax] {
  const lettersOf = (name: string): string => name.toLowerCase().replaceAll(/[-_]/g, "");
  const written = yaml().isScalar(key) ? key.source : "";
  const found = [...fields].find(([name]) => lettersOf(name) === lettersOf(written));
  if (found !== undefined) return found;
  // Keep an odd-looking key out of the error message, because it may be part of a password, as in
  // `password:abc: d` or `{ password: abc,d }`.
  if (value === null || !/^[\w-]+$/.test(written)) throw new UsageError(`${EXPECTED_LINES} ${place}`);
  throw new UsageError(
    `there is no setting "${written}"${didYouMean(written, [...fields.keys()])} (${place})`,
  );
}

/** Parses one setting's value. Returns undefined if the setting keeps its default. */
function valueOf(
  written: ParsedNode | null,
  name: string,
  { parse, kind }: SettingSyntax,
  source: Source,
): unknown {
  const node = resolved(written, source);
  if (kind === "secret" && yaml().isScalar(node)) requireWholeSecret(node, source);
  if (isNull(node)) {
    if (kind !== "secret" && kind !== "certificate") return undefined;
    throw new UsageError(
      `the value is empty or null: give one, or remove the line; if it begins with #, ${QUOTE}`,
    );
  }
  if (kind === "list" && yaml().isSeq(node)) {
    const items = node.items.map((item) => resolved(item, source)).filter((item) => !isNull(item));
    return parse(items.map((item) => textOf(item, source)).join());
  }
  const text = textOf(node, source);
  if (kind !== "switch" && yaml().isScalar(node) && typeof node.value === "boolean") {
    throw new UsageError(
      `got a boolean, but this is not a yes/no setting: remove the line or, if you meant a string, ${QUOTE}`,
    );
  }
  // No client would send such a password. The cluster `secret` is exempt, because nodes only compare it with
  // each other.
  if (name === "password" && /\p{Cc}/u.test(text)) {
    throw new UsageError(`the value has a line break or a control character, as after | or \\: ${QUOTE}`);
  }
  return parse(text, yaml().isScalar(node) && (node.type !== "PLAIN" || node.tag !== undefined));
}

/** Resolves an alias, and rejects tags and anchors that were probably meant as the start of a value. */
function resolved(written: ParsedNode | null, { document }: Source): ParsedNode | null {
  if (written === null) return null;
  const node = (yaml().isAlias(written) ? written.resolve(document) : written) as ParsedNode | undefined;
  if (node === undefined) throw new UsageError(`YAML reads * as an alias: ${QUOTE}`);
  if (node.tag !== undefined && !/^tag:yaml\.org,2002:(?:str|int|float|bool|seq)$/.test(node.tag)) {
    throw new UsageError(`YAML reads ! as a tag: ${QUOTE}`);
  }
  if (yaml().isScalar(node) && node.anchor !== undefined && !hasAlias(document, node.anchor)) {
    throw new UsageError(`YAML reads & as an anchor, and no alias uses it: remove it, or ${QUOTE}`);
  }
  return node;
}

function requireWholeSecret(node: Scalar.Parsed, { text }: Source): void {
  if (node.type !== "PLAIN") return;
  // A real comment has a space after the #. Without one, the # is probably part of the secret.
  if (/^[ \t]*#\S/.test(text.slice(node.range[1]))) {
    throw new UsageError(`YAML reads # as the beginning of a comment: ${QUOTE}`);
  }
  if (/^[“”„‘’].*[“”‘’]$/.test(node.source)) {
    throw new UsageError("typographic quotes would be part of the value: use straight ones");
  }
}

function hasAlias(document: Document, anchor: string): boolean {
  let isFound = false;
  yaml().visit(document, { Alias: (_key, { source }) => void (isFound ||= source === anchor) });
  return isFound;
}

function textOf(node: ParsedNode | null, { text }: Source): string {
  if (!yaml().isScalar(node)) {
    throw new UsageError(
      `expected one value, got a ${yaml().isSeq(node) ? "list" : "mapping"}: if you meant a string, ${QUOTE}`,
    );
  }
  const isBlock = node.type === "BLOCK_LITERAL" || node.type === "BLOCK_FOLDED";
  if (!isBlock && /(?<!,\s*)\n/.test(text.slice(node.range[0], node.range[1]))) {
    throw new UsageError("the value continues on the next line: check the quotes and the indentation");
  }
  return node.source;
}

function isNull(node: ParsedNode | null): boolean {
  return node === null || (yaml().isScalar(node) && node.value === null);
}
