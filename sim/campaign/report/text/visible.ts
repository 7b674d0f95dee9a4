/**
 * Escapes unprintable characters in untrusted text. A control character in a plan's key could otherwise move the cursor, change
 * the window title, or reverse the text direction.
 */
export function visible(text: string): string {
  return text.replaceAll(UNPRINTABLE, (character) => {
    const short = SHORT[character];
    if (short !== undefined) return short;
    const code = (character.codePointAt(0) as number).toString(16);
    return code.length <= 2 ? `\\x${code.padStart(2, "0")}` : `\\u{${code}}`;
  });
}

const SHORT: Readonly<Record<string, string>> = { "\n": "\\n", "\r": "\\r", "\t": "\\t" };

/**
 * Matches control and format characters (including bidirectional and zero-width ones), line and paragraph separators, private-use
 * and unassigned code points, and lone surrogates.
 */
const UNPRINTABLE = /[\p{C}\p{Zl}\p{Zp}]/gu;

/** Like `visible`, but truncated to a maximum length. */
export function visibleAtMost(text: string, lengthMax: number): string {
  return cut(visible(text), lengthMax);
}

export function cut(text: string, lengthMax: number): string {
  if (text.length <= lengthMax) return text;
  const kept = text.slice(0, Math.max(0, lengthMax - 1));
  // Do not cut in the middle of a surrogate pair.
  return `${/[\uD800-\uDBFF]$/.test(kept) ? kept.slice(0, -1) : kept}…`;
}
