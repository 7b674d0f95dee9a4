/** Parses cmd.exe commands, as found in batch files and in a browser's "Copy as cURL (cmd)". */
import { type ReadFile, UNREAD } from "./options.ts";
import { rangesOf, repaired } from "./pasted.ts";
import { isCurl, placesIn, type Transcript } from "./transcript.ts";

/**
 * Matches one command. A caret escapes the next character, even a quote. At the end of a line, it escapes a
 * second line break too.
 */
const COMMAND = /(?:\^\n\n|\^[^]|"[^"\n]*"?|>&|[^\n&|])+/g;
const SYNTAX = /\^\n(\n?)|\^(.)|("[^"\n]*"?)|(?:(?<= )\d)?>>?\s*(?:"[^"\n]*"|\S+)/g;

export function readCmd(source: string, transcript: Transcript, readFile: ReadFile): void {
  const text = repaired(source, "^", (plain) => rangesOf(plain, /"(?:\\\^?[^]|\^\n\n|[^"\\\n])*"/g));
  const placeAt = placesIn(text);
  const variables = new Map<string, string>();
  const read: ReadFile = (path) => (path === "-" ? undefined : readFile(path.replaceAll("\\", "/")));
  /** Expands a variable. Percent-encoding such as `%C3%A9` is part of a URL and is left as it is. */
  const expand = (all: string, name = "", delayed = ""): string => {
    if (all === "%%") return "%";
    const key = (name || delayed).toUpperCase();
    if (variables.has(key.replace(/:.*/, ""))) return variables.get(key) ?? UNREAD;
    return name === "" || /^[\dA-F]{2}(?![A-Z_]+$)|:/.test(key) ? all : transcript.unknown(key);
  };
  let depth = 0;
  for (const { 0: command, index } of text.matchAll(COMMAND)) {
    if (/^\s*(?:@?rem\b|:)/i.test(command)) continue;
    const place = placeAt(index);
    const plain = command
      .replaceAll(/%%|%([A-Za-z_]\w*(?::[^%\n]*)?)%|!(\w+)!/g, expand)
      .replaceAll(SYNTAX, "$1$2$3")
      .replace(/^[\s@]+/, "");
    const [, computed, quoted, bare] = /^set\s+(\/[ap]\s+)?(?:"(.*)"|(.*?))\s*$/is.exec(plain) ?? [];
    const [variable = "", value] = (quoted ?? bare ?? "").split(/=(.*)/s);
    const words = programWords(plain);
    if (value !== undefined)
      variables.set(
        variable.toUpperCase(),
        computed === undefined && depth === 0 ? value : transcript.output(),
      );
    else if (!isCurl(words[0] ?? "")) {
      if (/^(?:if|for)\b/i.test(plain) && /\bcurl\b/i.test(plain)) transcript.leaveOut(place, IN_BLOCK);
      else if (words.length > 0 && !/^echo\b/i.test(plain)) transcript.other(place, words);
    } else if (depth > 0) transcript.leaveOut(place, IN_BLOCK);
    else transcript.curl(place, words.slice(1), read);
    depth = Math.max(0, depth + Number(/\(\s*$/.test(plain)) - Number(plain.startsWith(")")));
  }
}

const IN_BLOCK = "conditions and loops of cmd are not read";

/** Splits a command line as Windows programs do: at spaces outside quotes. */
export function programWords(line: string): string[] {
  const words = line.match(/(?:\\[\\"]|"(?:\\[^]|[^"\\])*"?|[^\s"])+/g) ?? [];
  // Unescape all doubled backslashes. Browsers double every one, though only those before a quote need it.
  return words.map((word) =>
    word.replaceAll(
      /\\(")|"((?:\\[^]|""|[^"\\])*)"?/g,
      (_, quote?: string, inner: string = "") => quote ?? inner.replaceAll(/\\([\\"])|"(")/g, "$1$2"),
    ),
  );
}
