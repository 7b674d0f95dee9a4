/**
 * Cleans up commands pasted from web pages, chats and READMEs. Each repair preserves text length and line
 * numbers.
 */

export type Range = readonly [start: number, end: number];

const blank = (text: string): string => text.replaceAll(/./g, " ");
const FENCE = /^ *(?:```|~~~).*$/gm;

/**
 * In Markdown, keeps only the code blocks that contain `curl` or set a variable. Any other text is returned
 * unchanged.
 */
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
 * Removes shell prompts, code fences, no-break spaces, and spaces after a line continuation character.
 *
 * @param quotedIn finds the quoted ranges of a text, which are left unchanged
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
