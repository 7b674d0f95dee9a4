/** Generates values for placeholders such as `{{text.20}}`. */
import { createDraw } from "../../../engine/kernel/draw.ts";

const [LETTERS, DIGITS] = ["bcdfghjklmnprstvz", "123456789"];
const ALPHABETS: Readonly<Record<string, string>> = {
  a: LETTERS,
  A: LETTERS.toUpperCase(),
  0: DIGITS,
  x: `${DIGITS}abcdef`,
  e: "aeiou",
};
const WORD = "aeaeaeaea";
/**
 * Each pattern character that is a key of `ALPHABETS` is replaced by a random one from that alphabet. Others
 * are kept.
 */
const FORMS: Readonly<Record<string, readonly [before: string, pattern: string, after?: string]>> = {
  word: ["", WORD],
  text: ["", `Aeae ${WORD}`],

  email: ["", WORD, "@example.com"],
  phone: ["+1202", "5550000"],
  url: ["https://example.com/", WORD],
  uuid: ["", "xxxxxxxx-xxxx-4xxx-8xxx-xxxxxxxxxxxx"],
  token: ["", "x".repeat(32)],
};

/** Text beyond this length repeats itself, because each character costs one random draw. */
const DRAWN_MAX = 10_000;

/** Generates a value of the given form. The same seed always gives the same value. */
export function madeUp(form: string, seed: string): string {
  const [, name = "", rest = ""] = /^(\w+)\.?(.*)$/.exec(form) ?? [];
  const [before, usual, after = ""] = FORMS[name] ?? ["", rest];
  const pattern =
    name === "like" || rest === ""
      ? usual
      : ""
          .padEnd(Number(rest), usual)
          .replace(/ $/, "a")
          .replaceAll(/(?<=.)A/g, " ");
  const draw = createDraw(seed);
  const drawn = pattern.slice(0, DRAWN_MAX).replaceAll(/./g, (sign, at: number) => {
    const alphabet = ALPHABETS[sign] ?? sign;
    return alphabet.charAt(draw.at(at).int("letter", 0, alphabet.length - 1));
  });
  return before + drawn.padEnd(pattern.length, drawn) + after;
}
