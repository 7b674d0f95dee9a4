/** Formats numbers like C's `printf`, as scripts expect from `string.format`. */

export interface NumberFormat {
  /** Any of `-`, `+`, `#`, `0` and the space. */
  readonly flags: string;
  readonly width: number;
  readonly precision: number | null;
  /** One of `d`, `i`, `u`, `o`, `x`, `X`, `e`, `E`, `f`, `g` and `G`. */
  readonly kind: string;
}

const FRACTION_BITS = 52n;
const EXPONENT_BITS = 11n;
const EXPONENT_BIAS = 1075;
/** 2^63, the limit of a signed 64-bit integer. */
const HALF = 0x8000_0000_0000_0000;

export function writeNumber(value: number, { flags, width, precision, kind }: NumberFormat): string {
  const isWhole = "diuoxX".includes(kind);
  const isSigned = !"uoxX".includes(kind);
  const isNegative = isSigned && (isWhole ? value <= -1 : value < 0 || Object.is(value, -0));
  const sign = isNegative ? "-" : !isSigned ? "" : flags.includes("+") ? "+" : flags.includes(" ") ? " " : "";
  const hasPoint = flags.includes("#");
  let text: string;
  if (isWhole) text = writeWhole(value, kind, precision, hasPoint);
  else if (Number.isFinite(value)) text = writeFraction(Math.abs(value), kind, precision ?? 6, hasPoint);
  else text = Number.isNaN(value) ? "nan" : "inf";
  if ("EGX".includes(kind)) text = text.toUpperCase();
  if (flags.includes("-")) return (sign + text).padEnd(width);
  const isFilled = flags.includes("0") && (isWhole ? precision === null : Number.isFinite(value));
  if (!isFilled) return (sign + text).padStart(width);
  const prefix = sign + (/^0x/i.exec(text)?.[0] ?? "");
  return prefix + text.slice(prefix.length - sign.length).padStart(width - prefix.length, "0");
}

function writeWhole(value: number, kind: string, precision: number | null, isMarked: boolean): string {
  const isSigned = kind === "d" || kind === "i";
  // A number outside the 64-bit range becomes the smallest 64-bit integer.
  const isInside = Math.abs(value) < (isSigned ? HALF : 2 * HALF);
  const whole = isInside ? BigInt(Math.trunc(value)) : -BigInt(HALF);
  if (isSigned) return digitsOf(whole < 0n ? -whole : whole, 10, precision);
  const unsigned = BigInt.asUintN(64, whole);
  if (kind === "u") return digitsOf(unsigned, 10, precision);
  if (kind === "o") return (isMarked && unsigned > 0n ? "0" : "") + digitsOf(unsigned, 8, precision);
  return (isMarked && unsigned > 0n ? "0x" : "") + digitsOf(unsigned, 16, precision);
}

function digitsOf(value: bigint, base: number, precision: number | null): string {
  return precision === 0 && value === 0n ? "" : value.toString(base).padStart(precision ?? 1, "0");
}

function writeFraction(value: number, kind: string, precision: number, hasPoint: boolean): string {
  switch (kind) {
    case "f":
      return fixed(value, precision, hasPoint);
    case "e":
    case "E":
      return exponential(value, precision, hasPoint);
    default: {
      const places = Math.max(1, precision) - 1;
      const { power } = scientific(value, places);
      if (power >= -4 && power <= places) {
        const text = fixed(value, places - power, hasPoint);
        return hasPoint || !text.includes(".") ? text : text.replace(/\.?0+$/, "");
      }
      const text = exponential(value, places, hasPoint);
      return hasPoint ? text : text.replace(/(\.\d*?)0+e/, "$1e").replace(".e", "e");
    }
  }
}

function fixed(value: number, places: number, hasPoint: boolean): string {
  const digits = scaled(value, places)
    .toString()
    .padStart(places + 1, "0");
  return withPoint(digits, digits.length - places, hasPoint);
}

function exponential(value: number, places: number, hasPoint: boolean): string {
  const { digits, power } = scientific(value, places);
  const size = String(Math.abs(power)).padStart(2, "0");
  return `${withPoint(digits, 1, hasPoint)}e${power < 0 ? "-" : "+"}${size}`;
}

function withPoint(digits: string, at: number, hasPoint: boolean): string {
  return at === digits.length && !hasPoint ? digits : `${digits.slice(0, at)}.${digits.slice(at)}`;
}

/**
 * Returns the value in scientific notation: its first `places + 1` significant digits, and the decimal
 * exponent.
 */
function scientific(value: number, places: number): { readonly digits: string; readonly power: number } {
  if (value === 0) return { digits: "0".repeat(places + 1), power: 0 };
  let power = Math.floor(Math.log10(value));
  for (;;) {
    const digits = scaled(value, places - power).toString();
    if (digits.length === places + 1) return { digits, power };
    // Correct the exponent: the logarithm is inexact, and rounding may turn 9.99 into 10.
    power += digits.length > places + 1 ? 1 : -1;
  }
}

/** Computes `value * 10^places` exactly, and rounds it to an integer, with ties to even. */
function scaled(value: number, places: number): bigint {
  const bits = new DataView(new ArrayBuffer(8));
  bits.setFloat64(0, value);
  const all = bits.getBigUint64(0);
  const fraction = BigInt.asUintN(Number(FRACTION_BITS), all);
  const exponent = Number(BigInt.asUintN(Number(EXPONENT_BITS), all >> FRACTION_BITS));
  const shift = Math.max(1, exponent) - EXPONENT_BIAS;
  let above = exponent === 0 ? fraction : fraction + (1n << FRACTION_BITS);
  let below = 1n;
  if (shift > 0) above <<= BigInt(shift);
  else below <<= BigInt(-shift);
  const tens = BigInt(`1${"0".repeat(Math.abs(places))}`);
  if (places > 0) above *= tens;
  else below *= tens;
  const whole = above / below;
  const rest = 2n * (above % below);
  return rest > below || (rest === below && whole % 2n === 1n) ? whole + 1n : whole;
}
