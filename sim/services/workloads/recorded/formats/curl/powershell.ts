/** Parses PowerShell strings, string variables and `curl` calls. Code inside braces is not interpreted. */
import { programWords } from "./cmd.ts";
import { type ReadFile, UNREAD } from "./options.ts";
import { rangesOf, repaired } from "./pasted.ts";
import { isCurl, placesIn, type Transcript } from "./transcript.ts";

const STRING = /@' *\n[^]*?\n'@|@" *\n[^]*?\n"@|'(?:[^']|'')*'|"(?:`[^]|""|\$\([^()]*\)|[^"`])*"/;
const COMMENT = /<#[^]*?#>|(?<!\S)#.*/;
const TOKEN = new RegExp(
  String.raw`(${COMMENT.source}|\x60\n|[ \t]+|[\d*]?>&\d|[\d*]?>>? *(?:${STRING.source}|[^\s;|)]+))|(--%.*)|([\n;|(){}]|&&|[@$]\()|(?:${STRING.source}|\$\{[^}]*\}|\x60.|[^\s;|(){}\x60])+|[^]`,
  "g",
);
const PIECE = new RegExp(`${STRING.source}|(?:\`.|[^'"])+|[^]`, "g");
const ESCAPES: Readonly<Record<string, string>> = { n: "\n", r: "\r", t: "\t" };

interface Statement {
  readonly offset: number;
  readonly words: string[];
}

export function readPowerShell(source: string, transcript: Transcript, readFile: ReadFile): void {
  const text = repaired(source, "`", (plain) =>
    rangesOf(plain, new RegExp(`${COMMENT.source}|--%.*|${STRING.source}`, "g")),
  );
  const placeAt = placesIn(text);
  const variables = new Map<string, string>();
  const variable = (name: string): string =>
    variables.get(name.toLowerCase()) ?? transcript.unknown(name.toLowerCase());

  const expanded = (inner: string): string =>
    inner.replaceAll(
      /`([^])|\$\{([^}]*)\}|\$((?:env:)?\w+)|\$\(\$((?:env:)?\w+)\)|\$\([^()]*\)/gi,
      (all, sign?: string, braced?: string, bare?: string, alone?: string) => {
        const name = braced ?? bare ?? alone;
        if (sign !== undefined) return ESCAPES[sign] ?? sign;
        if (name !== undefined) return variable(name);
        return /\bcurl\b/i.test(all) ? UNREAD : transcript.unknown(all);
      },
    );

  function valueOf(word: string): string {
    // Property access and array splatting yield unknown values.
    if (/^\$\w+[.[]|^@\w+$/.test(word)) return transcript.unknown(word);
    return word.replaceAll(PIECE, (piece) => {
      const [, quote, lines = ""] = /^@(['"]) *\n(.*)\n.@$/s.exec(piece) ?? [];
      if (quote !== undefined) return quote === "'" ? lines : expanded(lines);
      if (piece === "'" || piece === '"') return UNREAD;
      if (piece.startsWith("'")) return piece.slice(1, -1).replaceAll("''", "'");
      if (!piece.startsWith('"')) return expanded(piece);
      return expanded(piece.slice(1, -1).replaceAll(/`[^]|""/g, (each) => (each === '""' ? '`"' : each)));
    });
  }

  /** Unescapes `\"`, which people write because PowerShell before 7.3 does not escape quotes in arguments. */
  function argumentsOf(word: string): string[] {
    if (word.startsWith("--%")) return programWords(word.slice(3));
    const value = valueOf(word);
    return [/(?<!\\)"/.test(value) ? value : value.replaceAll(/\\([\\"])(?<=\\"|\\\\(?=\\*"))/g, "$1")];
  }

  let [depth, input] = [0, undefined as string | undefined];
  /** Interprets a statement, and returns its value if that is a string. */
  function run({ offset, words }: Statement, isPiped: boolean): string | undefined {
    const [, target, operator, first = ""] =
      /^(?:\[\w+\])?\$([\w:]+)\s*(\+?=)\s*(.*)$/s.exec(words.slice(0, 2).join(" ")) ?? [];
    const rest = target === undefined ? words : [...(first === "" ? [] : [first]), ...words.slice(2)];
    const call = rest[0] === "&" ? rest.slice(1) : rest;
    const isValue = rest.length === 1 && /^(?:@?['"]|[$\d])/.test(rest[0] ?? "");
    const value = isValue ? valueOf(rest[0] ?? "") : undefined;
    const [name = "", ...args] = isValue ? [] : call.flatMap(argumentsOf);
    const read: ReadFile = (path) => (path === "-" ? input : readFile(path.replaceAll("\\", "/")));
    if (isCurl(name) && depth > 0)
      transcript.leaveOut(placeAt(offset), "functions, conditions and loops of PowerShell are not read");
    else if (isCurl(name)) transcript.curl(placeAt(offset), args, read);
    else if (name !== "" && !/^(?:write-\w+|echo)$/i.test(name))
      transcript.other(placeAt(offset), [name, ...args]);
    const isKnown = operator === "=" && depth === 0 && !isPiped;
    if (target !== undefined)
      variables.set(target.toLowerCase(), (isKnown ? value : undefined) ?? transcript.output());
    return value;
  }

  /**
   * The stack of unfinished statements, innermost last. Each opening parenthesis starts a nested statement.
   */
  const open: Statement[] = [{ offset: 0, words: [] }];
  for (const { 0: token, 1: ignored, 3: sign, index } of `${text}\n`.matchAll(TOKEN)) {
    if (ignored !== undefined) continue;
    const current = open.pop() ?? { offset: index, words: [] };
    if (sign === undefined) {
      open.push({
        offset: current.words.length === 0 ? index : current.offset,
        words: [...current.words, token],
      });
    } else if (sign.endsWith("(")) open.push(current, { offset: index, words: [] });
    else {
      const value = current.words.length > 0 ? run(current, sign === "|") : undefined;
      if (current.words.length > 0) input = sign === "|" && value !== undefined ? `${value}\n` : undefined;
      depth = Math.max(0, depth + Number(sign === "{") - Number(sign === "}"));
      if (sign === ")") open.at(-1)?.words.push(`$result.${index}`);
      else open.push({ offset: index, words: [] });
    }
  }
  if (open.length > 1) transcript.leaveOut(placeAt(open[0]?.offset ?? 0), "a parenthesis is not closed");
}
