/** Undoes what web pages, chats and READMEs do to a command. Each repair keeps the length of the text, and so its lines. */

export type Range = readonly [start: number, end: number];

const blank = (text: string): string => text.replaceAll(/./g, " ");
const FENCE = /^ *(?:```|~~~).*$/gm;

/** Of Markdown, only the blocks of code that have `curl` or set a variable. Other text stays as it is. */
export function withoutProse(text: string): string {
  const blocks = text.split(/(^ *(?:```|~~~).*$)/m);
  const isCode = (at: number): boolean => at % 4 === 2;
  if (
    blocks.length < 5 ||
    blocks.some((each, at) => !isCode(at) && /\bcurl(?:\.exe)?\s+(?:-|\S*[/$])/.test(each))
  )
    return text;
  return blocks
    .map((each, at) => (isCode(at) && /\bcurl\b|^\W*(?:\w+ )?\w+=/m.test(each) ? each : blank(each)))
    .join("");
}

/**
 * Removes prompts, fences, no-break spaces, and spaces behind the sign that continues a line.
 *
 * @param quotedIn finds the parts of a text that are data, which stay as they are
 */
export function repaired(text: string, continuation: string, quotedIn: (text: string) => Range[]): string {
  const prompt = /^ *\$ /m.test(text) ? /^ *\$ |(?<=\\ *\n)> /gm : /^(?:PS )?[A-Z]:\\[^>\n]*>|^PS ?>/gm;
  const plain = text
    .replaceAll(/[\u00A0\u2000-\u200B\u202F\u205F\u2060\u3000\uFEFF]/g, " ")
    .replaceAll(FENCE, blank)
    .replaceAll(prompt, blank)
    .replaceAll(
      new RegExp(`[\\${continuation === "`" ? "x60" : continuation}]([ \\t]+)\\n`, "g"),
      `$1${continuation}\n`,
    );
  if (plain === text) return text;
  let [result, done] = ["", 0];
  for (const [start, end] of quotedIn(plain).toSorted((a, b) => a[0] - b[0])) {
    if (start < done) continue;
    result += plain.slice(done, start) + text.slice(start, end);
    done = end;
  }
  return result + plain.slice(done);
}

export const rangesOf = (text: string, pattern: RegExp): Range[] =>
  [...text.matchAll(pattern)].map(({ 0: all, index }) => [index, index + all.length]);
