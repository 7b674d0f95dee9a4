import { shortened } from "../../../engine/text/shortened.ts";

/**
 * Escapes unprintable characters in untrusted text. A control character in a plan's key could otherwise move
 * the cursor, change the window title, or reverse the text direction.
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
 * Matches control and format characters (including bidirectional and zero-width ones), line and paragraph
 * separators, private-use and unassigned code points, and lone surrogates.
 */
const UNPRINTABLE = /[\p{C}\p{Zl}\p{Zp}]/gu;

/** Like `visible`, but truncated to a maximum length. */
export function visibleAtMost(text: string, lengthMax: number): string {
  return shortened(visible(text), lengthMax);
}
