/** The values of placeholders such as `{{text.20}}`. */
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
/** Each letter is drawn from its alphabet, and the rest stays. */
const FORMS: Readonly<Record<string, readonly [before: string, pattern: string, after?: string]>> = {
  word: ["", WORD],
  text: ["", `Aeae ${WORD}`],

  email: ["", WORD, "@example.com"],
  phone: ["+1202", "5550000"],
  url: ["https://example.com/", WORD],
  uuid: ["", "xxxxxxxx-xxxx-4xxx-8xxx-xxxxxxxxxxxx"],
  token: ["", "x".repeat(32)],
};

/** A longer text repeats itself, since each letter costs a draw. */
const DRAWN_MAX = 10_000;

/** Equal seeds give equal values. */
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
