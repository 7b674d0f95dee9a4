/**
 * Generates strings and numbers for a schema. It avoids edge cases, since a request that fails validation
 * never reaches a fault.
 */
import fc, { type Arbitrary } from "fast-check";
import { type Fields, textOf } from "./json.ts";

const LENGTH_MAX = 10_000;

const word = (n: number): string =>
  n
    .toString(26)
    .padStart(8, "0")
    .replaceAll(/./g, (digit) => String.fromCodePoint(97 + Number.parseInt(digit, 26)));
const instant = (n: number): string => new Date(Date.UTC(2040, 0, 1 + (n % 3650))).toISOString();

/**
 * String generators, selected by format or else by field name. Each string derives from one number, so it
 * shrinks in one step.
 */
const TEXTS: readonly (readonly [RegExp, (n: number) => string])[] = [
  [/e-?mail(?:_?address)?$/i, (n) => `${word(n)}@example.com`],
  [/password/i, (n) => `Aa1!${word(n)}`],
  [
    /[ug]uid$|idempotency.?key|^x-(?:request|correlation)-id$/i,
    (n) => `00000000-0000-4000-8000-${n.toString(16).padStart(12, "0")}`,
  ],
  [/ur[il](?:-reference)?$/i, (n) => `https://example.com/${word(n)}`],
  [/^date-time$|[a-z]At$|_at$/, instant],
  [/^date$|Date$|_date$/, (n) => instant(n).slice(0, 10)],
  [/^time$/, (n) => `1${n % 10}:00:00Z`],
  [/^duration$/, (n) => `P${1 + (n % 30)}D`],
  [/^hostname$/, (n) => `${word(n)}.example.com`],
  [/^ipv4$/, (n) => `192.0.2.${1 + (n % 254)}`],
  [/^ipv6$/, (n) => `2001:db8::${1 + (n % 9999)}`],
  [/^(?:u?int\d\d|decimal)$/, (n) => String(1 + (n % 100))],
  [/phone(?:_?number)?$/i, (n) => `+1202555${String(n % 10_000).padStart(4, "0")}`],
];

export const numberOr = (value: unknown, usual: number): number =>
  typeof value === "number" ? value : usual;

export function textArbitrary(schema: Fields, name: string): Arbitrary<string> {
  const [make = word] = [textOf(schema["format"]), name].flatMap(
    (key) => TEXTS.find(([test]) => test.test(key))?.[1] ?? [],
  );
  const min = Math.min(LENGTH_MAX, numberOr(schema["minLength"], 0));
  const max = numberOr(schema["maxLength"], LENGTH_MAX);
  const sized = (n: number): string => (max === 0 ? "" : make(n).padStart(min, "a").slice(-max));
  const plain = fc.nat().map(sized);
  if (typeof schema["pattern"] !== "string") return plain;
  try {
    const pattern = new RegExp(schema["pattern"], schema["pattern"].includes("\\p{") ? "u" : "");
    if ([0, 123_456_789, 2_000_000_000].every((n) => pattern.test(sized(n)))) return plain;
    // Sample a fixed number of strings, because a filter would never terminate if no match has an allowed
    // length.
    const matching = fc.stringMatching(new RegExp(`^(?:${pattern.source})$`, pattern.flags));
    return fc.nat().map((seed) => {
      const texts = fc.sample(matching, { seed, numRuns: 10, unbiased: true });
      return (
        texts.find(({ length }) => length >= Math.max(1, min) && length <= max) ??
        texts.join("").slice(0, max)
      );
    });
  } catch {
    // The pattern is unsupported: fast-check cannot handle lookahead, and other languages use different regex
    // syntax.
    return typeof schema["example"] === "string" ? fc.constant(schema["example"]) : plain;
  }
}

/** Generates one of the first `count` allowed values, starting at `from`. */
export function numberArbitrary(schema: Fields, from: number, count = 100): Arbitrary<number> {
  const { minimum, maximum, exclusiveMinimum, exclusiveMaximum, multipleOf, type } = schema;
  const low = Math.max(numberOr(exclusiveMinimum, -Infinity), numberOr(minimum, -Infinity));
  const high = Math.min(numberOr(exclusiveMaximum, Infinity), numberOr(maximum, Infinity));
  const isFine = high - low <= 1 && ![type].flat().includes("integer");
  const step = numberOr(multipleOf, isFine ? (high - low) / 100 : 1);
  if (step <= 0) return fc.constant(Number.isFinite(low) ? low : from);
  const first =
    exclusiveMinimum === true || exclusiveMinimum === low
      ? Math.floor(low / step) + 1
      : Math.ceil(low / step);
  const last =
    exclusiveMaximum === true || exclusiveMaximum === high
      ? Math.ceil(high / step) - 1
      : Math.floor(high / step);
  const start = Math.max(first, last >= from ? from : last - count + 1);
  return fc
    .nat(Math.max(0, Math.min(count - 1, last - start)))
    .map((n) => Number(((start + n) * step).toPrecision(15)));
}
