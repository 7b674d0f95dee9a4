import { z } from "zod";
import {
  COUNT_MAX,
  type Input,
  parseCount,
  type Parsed,
  parseDuration,
  parseExactDuration,
  parseFactor,
  parseShare,
  rangeOf,
} from "./quantity-text.ts";

/**
 * Zod schemas for quantities, such as durations, in input files. Invalid input produces a custom Zod issue
 * whose message begins with "expected". The issue's params have a `suggestion` if it is clear what the user
 * meant.
 */

/** @param jsonSchema describes the quantity to editors */
function quantity<T>(parse: (input: Input) => Parsed<T>, jsonSchema: Record<string, unknown>) {
  return z
    .unknown()
    .meta(jsonSchema)
    .transform((input, ctx): T => {
      // For a list or a mapping, parse an empty string instead, to get the parser's description of what it
      // expects.
      const parsed = parse(typeof input === "string" || typeof input === "number" ? input : "");
      if ("value" in parsed) return parsed.value;
      const { expected, suggestion } = parsed;
      ctx.addIssue({ code: "custom", message: `expected ${expected}`, params: { suggestion } });
      return z.NEVER;
    });
}

const DURATION_PATTERN = "\\d+(\\.\\d+)?\\s*(us|ms|s|m|h)";
/** Matches a percentage of at most 100%, or a number of at most 1. */
const SHARE_PATTERN = "(0*(100(\\.0+)?|\\d{1,2}(\\.\\d+)?)\\s*%|0+(\\.\\d+)?|0*1(\\.0+)?)";
/** Matches a number from 1 to 1000. */
const FACTOR_PATTERN = "0*(1000(\\.0+)?|[1-9]\\d{0,2}(\\.\\d+)?)";

function rangePattern(end: string): string {
  return `^\\s*${end}(\\s*\\.\\.\\s*${end})?\\s*$`;
}

/** The schema of a duration such as `20ms`, parsed to milliseconds. */
export const duration = textQuantity(parseDuration, DURATION_PATTERN, "20ms", "1.5s");

/** The schema of a duration that is not rounded to microseconds, such as a mean latency. */
export const exactDuration = textQuantity(parseExactDuration, DURATION_PATTERN, "20ms", "602.4096us");

/** The schema of a duration or a range of durations, such as `20ms..1s`, parsed to milliseconds. */
export const durationRange = textRange(parseDuration, DURATION_PATTERN, "200ms..3s");

/** The schema of a share from 0 to 1, such as `0.05` or `5%`. */
export const share = quantity(parseShare, {
  type: ["number", "string"],
  minimum: 0,
  maximum: 1,
  pattern: `^\\s*${SHARE_PATTERN}\\s*$`,
  examples: ["5%", 0.05],
});

export const shareRange = quantity(rangeOf(parseShare, "5%..20%"), {
  type: ["number", "string"],
  minimum: 0,
  maximum: 1,
  pattern: rangePattern(SHARE_PATTERN),
  examples: ["5%..20%"],
});

export function countBetween(min: number, max: number) {
  return quantity((input) => parseCount(input, min, max), {
    type: ["integer", "string"],
    minimum: min,
    maximum: max,
    pattern: `^\\s*${countPattern(min, max)}\\s*$`,
  });
}

export const count = countBetween(0, COUNT_MAX);

/** The schema of an integer or a range of integers, such as `3` or `2..5`. */
export function countRangeBetween(min: number, max: number) {
  return quantity(
    rangeOf((input) => parseCount(input, min, max), "2..5"),
    {
      type: ["integer", "string"],
      minimum: min,
      maximum: max,
      pattern: rangePattern(countPattern(min, max)),
      examples: ["2..5"],
    },
  );
}

export const countRange = countRangeBetween(0, COUNT_MAX);

/** Returns a regular expression for the whole numbers from `min` to `max`. `min` must have one digit. */
function countPattern(min: number, max: number): string {
  const digits = String(max);
  // Match the smaller numbers that have as many digits as `max`: they begin with a prefix of `max`, then have
  // a smaller digit, and then any digits.
  const smaller = Array.from(digits).flatMap((digit, index) => {
    const least = index === 0 && digits.length > 1 ? 1 : 0;
    const most = Number(digit) - 1;
    const rest = digits.length - index - 1;
    return most < least
      ? []
      : [`${digits.slice(0, index)}[${least}-${most}]${rest === 0 ? "" : `\\d{${rest}}`}`];
  });
  const shorter = digits.length === 1 ? [] : [`\\d{1,${digits.length - 1}}`];
  return `${min === 0 ? "" : `(?=0*(?:[${min}-9]|[1-9]\\d))`}0*(${[...shorter, ...smaller, digits].join("|")})`;
}

/** The schema of a factor from 1 to 1000, or a range of them such as `10..50`. */
export const factorRange = quantity(rangeOf(parseFactor, "10..50"), {
  type: ["number", "string"],
  minimum: 1,
  maximum: 1000,
  pattern: rangePattern(FACTOR_PATTERN),
  examples: ["10..50"],
});

export function textQuantity(
  parse: (input: Input) => Parsed<number>,
  pattern: string,
  ...examples: string[]
) {
  return quantity(parse, { type: "string", pattern: `^\\s*${pattern}\\s*$`, examples });
}

export function textRange(parse: (input: Input) => Parsed<number>, pattern: string, example: string) {
  return quantity(rangeOf(parse, example), {
    type: "string",
    pattern: rangePattern(pattern),
    examples: [example],
  });
}
