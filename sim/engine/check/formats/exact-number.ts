import type { Data } from "./recorded-history.ts";

/**
 * Represents numbers of any size as plain data. A number that fits in a double stays a number. Any other
 * becomes a canonical string in Clojure's notation: "9007199254740993N", "0.10000000000000000001M", "1/3",
 * "##Inf".
 */

/** A fraction in lowest terms, with a positive denominator. */
export interface Fraction {
  readonly numerator: bigint;
  readonly denominator: bigint;
}

const WHOLE = /^([+-]?)(\d+|0[xX][\da-fA-F]+)N?$/;
const RADIX = /^([+-]?)([1-9]\d?)[rR]([\da-zA-Z]+)$/;
const RATIO = /^([+-]?\d+)\/(0*[1-9]\d*)$/;
const DECIMAL = /^([+-]?\d+)(?:\.(\d*))?(?:[eE]([+-]?\d+))?(M?)$/;
/** Matches the strings that `fractionData` produces. */
const EXACT_TEXT = /^-?\d+(?:N|\.\d+M|\/[1-9]\d*)$/;

/** Limits the length of a number and its exponent: exact arithmetic is quadratic in them. */
const DIGITS_MAX = 2000;

/** Parses an EDN token as a number, or returns undefined if it is not one. */
export function parseNumber(word: string): number | string | undefined {
  if (word.length > DIGITS_MAX) return undefined;
  const [, sign, digits] = WHOLE.exec(word) ?? [];
  if (digits !== undefined) return wholeData(sign === "-" ? -BigInt(digits) : BigInt(digits));
  if (DECIMAL.exec(word)?.[4] === "") {
    const double = Number(word);
    if (Number.isFinite(double)) return double;
    return double > 0 ? "##Inf" : "##-Inf";
  }
  const exact = parseFraction(word) ?? parseRadix(word);
  if (exact === null) return undefined;
  return fractionData(exact);
}

function parseFraction(word: string): Fraction | null {
  const [, above, below] = RATIO.exec(word) ?? [];
  if (above !== undefined && below !== undefined) return fraction(BigInt(above), BigInt(below));
  const [, whole, decimals = "", exponent = "0"] = DECIMAL.exec(word) ?? [];
  const shift = Number(exponent) - decimals.length;
  if (whole === undefined || Math.abs(shift) > DIGITS_MAX) return null;
  const [digits, power] = [BigInt(whole + decimals), powerOfTen(Math.abs(shift))];
  return shift < 0 ? fraction(digits, power) : fraction(digits * power, 1n);
}

function powerOfTen(exponent: number): bigint {
  return BigInt(`1${"0".repeat(exponent)}`);
}

function parseRadix(word: string): Fraction | null {
  const [, sign, base, written] = RADIX.exec(word) ?? [];
  if (base === undefined || written === undefined) return null;
  let value = 0n;
  for (const character of written) {
    const digit = Number.parseInt(character, Number(base));
    if (Number.isNaN(digit)) return null;
    value = value * BigInt(base) + BigInt(digit);
  }
  return fraction(sign === "-" ? -value : value, 1n);
}

/**
 * The exact value of a number in a history, or null for other data. A double counts as the decimal that it
 * prints as.
 */
export function fractionOf(value: Data): Fraction | null {
  if (Number.isSafeInteger(value)) return { numerator: BigInt(value as number), denominator: 1n };
  if (typeof value === "number") return parseFraction(String(value));
  return typeof value === "string" && EXACT_TEXT.test(value) ? parseFraction(value.replace(/N$/, "")) : null;
}

export function isNumeric(value: Data): boolean {
  return typeof value === "number" || (typeof value === "string" && EXACT_TEXT.test(value));
}

export function fraction(numerator: bigint, denominator: bigint): Fraction {
  const divisor = denominator === 1n ? 1n : greatestDivisor(numerator, denominator);
  return { numerator: numerator / divisor, denominator: denominator / divisor };
}

export function greatestDivisor(a: bigint, b: bigint): bigint {
  let [larger, smaller] = [a < 0n ? -a : a, b];
  while (smaller !== 0n) [larger, smaller] = [smaller, larger % smaller];
  return larger;
}

export function addFractions(a: Fraction, b: Fraction): Fraction {
  return fraction(a.numerator * b.denominator + b.numerator * a.denominator, a.denominator * b.denominator);
}

/** Converts a fraction to the nearest double, or one next to it. */
export function approximate({ numerator, denominator }: Fraction): number {
  return Number(numerator) / Number(denominator);
}

function wholeData(value: bigint): number | string {
  return Number.isSafeInteger(Number(value)) ? Number(value) : `${value}N`;
}

export function fractionData({ numerator, denominator }: Fraction): number | string {
  if (denominator === 1n) return wholeData(numerator);
  // If the denominator divides any power of ten, it divides 10^(its bit length).
  const places = denominator.toString(2).length;
  const power = powerOfTen(places);
  if (power % denominator !== 0n) return `${numerator}/${denominator}`;
  const size = numerator < 0n ? -numerator : numerator;
  const digits = String((size * power) / denominator).padStart(places + 1, "0");
  const decimal = `${numerator < 0n ? "-" : ""}${digits.slice(0, -places)}.${digits.slice(-places).replace(/0+$/, "")}`;
  const printed = fractionOf(Number(decimal));
  return printed?.numerator === numerator && printed.denominator === denominator
    ? Number(decimal)
    : `${decimal}M`;
}
