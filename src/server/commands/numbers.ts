import { Failure } from "../protocol/reply.ts";
import { type Text, wordOf } from "../text.ts";
import { notAnInteger } from "./failures.ts";

const INTEGER = /^(?:0|-?[1-9]\d{0,18})$/;
const INT64_MAX = 9_223_372_036_854_775_807n;
const INT64_MIN = -9_223_372_036_854_775_808n;

function readInteger(text: Text): bigint | null {
  const value = INTEGER.test(wordOf(text)) ? BigInt(wordOf(text)) : null;
  return value === null || value > INT64_MAX || value < INT64_MIN ? null : value;
}

/** Whether the text is a signed 64-bit integer in canonical form, without a plus sign or leading zeros. */
export function isInteger(text: Text): boolean {
  return readInteger(text) !== null;
}

/** @throws Failure unless the text is a signed 64-bit integer */
export function integerOf(text: Text): bigint {
  const value = readInteger(text);
  if (value === null) throw notAnInteger();
  return value;
}

/** Parses an integer as a JavaScript number, for counts, offsets and durations. @throws Failure */
export function countOf(text: Text): number {
  return Number(integerOf(text));
}

/** @throws Failure if the sum overflows a signed 64-bit integer */
export function sumOf(one: bigint, other: bigint): bigint {
  const sum = one + other;
  if (sum <= INT64_MAX && sum >= INT64_MIN) return sum;
  throw new Failure("ERR increment or decrement would overflow");
}

/** @throws Failure for the smallest 64-bit integer, whose negation overflows */
export function negated(value: bigint): bigint {
  if (value === INT64_MIN) throw new Failure("ERR decrement would overflow");
  return -value;
}

const DECIMAL = /^([+-]?)(\d*)(?:\.(\d*))?(?:e([+-]?\d{1,3}))?$/i;
const HEXADECIMAL = /^([+-]?)(0x[\da-f]{1,16})$/i;
const INFINITE = /^[+-]?inf(?:inity)?$/i;
/** Sums are rounded to this many decimal places. */
const PLACES_MAX = 17;

export function isDecimal(text: Text): boolean {
  try {
    decimalOf(text);
    return true;
  } catch {
    return false;
  }
}

export function isFiniteDecimal(text: Text): boolean {
  return decimalOf(text) !== null;
}

/** The exact sum of two decimal numbers. @throws Failure */
export function decimalSumOf(one: Text, other: Text): string {
  const [a, b] = [decimalOf(one), decimalOf(other)];
  if (a === null || b === null) throw new Failure("ERR increment would produce NaN or Infinity");
  const places = Math.max(a.places, b.places, PLACES_MAX);
  const sum = scaled(a, places) + scaled(b, places);
  const unit = powerOfTen(places - PLACES_MAX);
  const size = sum < 0n ? -sum : sum;
  // Ties round to even, so that adding a number and subtracting it again leaves 0.
  const isUp = 2n * (size % unit) + ((size / unit) % 2n) > unit;
  const digits = String(size / unit + BigInt(isUp)).padStart(PLACES_MAX + 1, "0");
  const whole = digits.slice(0, -PLACES_MAX);
  const fraction = digits.slice(-PLACES_MAX).replace(/0+$/, "");
  const text = fraction === "" ? whole : `${whole}.${fraction}`;
  return sum < 0n && /[1-9]/.test(text) ? `-${text}` : text;
}

/**
 * Returns -1, 0 or 1 if the first number is less than, equal to or greater than the second. @throws Failure
 */
export function compareDecimals(one: Text, other: Text): number {
  const [a, b] = [decimalOf(one), decimalOf(other)];
  if (a === null || b === null) throw new Failure("ERR value is not a valid float");
  const places = Math.max(a.places, b.places);
  const difference = scaled(a, places) - scaled(b, places);
  return difference < 0n ? -1 : difference > 0n ? 1 : 0;
}

interface Decimal {
  readonly digits: bigint;
  readonly places: number;
}

/** Parses a decimal number, and returns null for infinity. @throws Failure if the text is not a number */
function decimalOf(text: Text): Decimal | null {
  if (INFINITE.test(wordOf(text))) return null;
  const [, minus, hexadecimal] = HEXADECIMAL.exec(wordOf(text)) ?? [];
  if (hexadecimal !== undefined)
    return { digits: BigInt(hexadecimal) * (minus === "-" ? -1n : 1n), places: 0 };
  const [, sign = "", whole = "", fraction = "", exponent = "0"] = DECIMAL.exec(wordOf(text)) ?? [];
  if (whole === "" && fraction === "") throw new Failure("ERR value is not a valid float");
  const digits = BigInt(`${whole}${fraction}`) * (sign === "-" ? -1n : 1n);
  const places = fraction.length - Number(exponent);
  return places >= 0 ? { digits, places } : { digits: digits * powerOfTen(-places), places: 0 };
}

function scaled({ digits, places }: Decimal, to: number): bigint {
  return digits * powerOfTen(to - places);
}

function powerOfTen(exponent: number): bigint {
  return BigInt(`1${"0".repeat(exponent)}`);
}
