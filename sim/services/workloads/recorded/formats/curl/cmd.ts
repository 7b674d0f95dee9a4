/** Reads commands of cmd.exe, as "Copy as cURL (cmd)" and batch files have them. */
import { type ReadFile, UNREAD } from "./options.ts";
import { rangesOf, repaired } from "./pasted.ts";
import { isCurl, placesIn, type Transcript } from "./transcript.ts";

/** A caret takes the meaning from the next character, also from a quote or from the line break after the one that it ends. */
const COMMAND = /(?:\^\n\n|\^[^]|"[^"\n]*"?|>&|[^\n&|])+/g;
const SYNTAX = /\^\n(\n?)|\^(.)|("[^"\n]*"?)|(?:(?<= )\d)?>>?\s*(?:"[^"\n]*"|\S+)/g;

export function readCmd(source: string, transcript: Transcript, readFile: ReadFile): void {
  const text = repaired(source, "^", (plain) => rangesOf(plain, /"(?:\\\^?[^]|\^\n\n|[^"\\\n])*"/g));
  const placeAt = placesIn(text);
  const variables = new Map<string, string>();
  const read: ReadFile = (path) => (path === "-" ? undefined : readFile(path.replaceAll("\\", "/")));
  /** `%C3%A9` is a part of a URL, and no variable. */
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

/** A Windows program splits its own command line, at spaces outside of quotes. */
export function programWords(line: string): string[] {
  const words = line.match(/(?:\\[\\"]|"(?:\\[^]|[^"\\])*"?|[^\s"])+/g) ?? [];
  // Browsers double every backslash, though only those before a quote need it.
  return words.map((word) =>
    word.replaceAll(
      /\\(")|"((?:\\[^]|""|[^"\\])*)"?/g,
      (_, quote?: string, inner: string = "") => quote ?? inner.replaceAll(/\\([\\"])|"(")/g, "$1$2"),
    ),
  );
}
