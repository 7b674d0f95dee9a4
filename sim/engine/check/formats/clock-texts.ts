import { daysSince1970 } from "../../plan/recorded/time-text.ts";
import { excerpt, HistoryProblem } from "./history-problem.ts";

/** Matches integers that may have too many digits for a double. */
const LONG = /^-?\d{16,}$/;

/**
 * Other field names for the timestamp of an event. Such a field is used only if its value parses as a time.
 */
export const OTHER_TIME_NAMES: readonly string[] =
  "timestamp ts at t time-ns time_ns time-ms time_ms wall-time wall_time".split(" ");

/**
 * Creates a parser for timestamps, written as nanoseconds or as a date and time. Nanoseconds since 1970 do
 * not fit in a double, and only differences matter, so such timestamps are returned relative to the first
 * one.
 */
export function createClockTexts(name: string): (text: string, line: number) => number | undefined {
  const toNs = createClock();
  return (text, line) => {
    if (text === "" || text === "nil" || text === "null") return undefined;
    const ns = toNs(text);
    if (ns !== null) return ns;
    throw new HistoryProblem(
      line,
      `${name} must be a number that is not negative, or a date as in "2025-03-01T10:00:00.5Z", got ${excerpt(text)}`,
    );
  };
}

/**
 * Creates a parser for the timestamp of an event, which may be under one of several field names.
 *
 * @returns a function whose `textOf` gives the text of a field, or "" if the field is missing
 */
export function createEventClock(name: string) {
  const toNs = createClockTexts(name);
  const toNsOfOther = createClock();
  return (textOf: (field: string) => string, line: number): number | undefined => {
    const own = toNs(textOf("time"), line);
    if (own !== undefined) return own;
    for (const other of OTHER_TIME_NAMES) {
      const text = textOf(other);
      const ns = text === "" ? null : toNsOfOther(other.endsWith("ms") ? nsTextOfMs(text) : text);
      if (ns !== null) return ns;
    }
    return undefined;
  };
}

/**
 * Converts milliseconds to nanoseconds as text, without losing digits. Text that is not a number is returned
 * unchanged.
 */
function nsTextOfMs(text: string): string {
  const [, whole, fraction = ""] = /^"?(\d+)(?:\.(\d*))?[NM"]?$/.exec(text) ?? [];
  if (whole !== undefined) return whole + fraction.padEnd(6, "0").slice(0, 6);
  const ms = Number(text);
  return Number.isFinite(ms) ? `${Math.round(ms * 1_000_000)}` : text;
}

/** Creates a function that parses a timestamp to nanoseconds, and returns null for any other text. */
function createClock(): (text: string) => number | null {
  /**
   * The time that is subtracted from all numeric timestamps. It must be the same for timestamps with many
   * digits and with few, or they could not be compared.
   */
  let originNs: bigint | null = null;
  let firstDateNs: bigint | null = null;
  return (text) => {
    const plain = text.replace(/^"(.*)"$/, "$1");
    if (LONG.test(plain)) {
      originNs ??= BigInt(plain);
      return Number(BigInt(plain) - originNs);
    }
    const ns = plain === "" ? Number.NaN : Number(plain.replace(/[NM]$/, ""));
    if (Number.isFinite(ns)) {
      if (ns < 0) return null;
      originNs ??= 0n;
      return ns - Number(originNs);
    }
    const dateNs = nsOfDate(text);
    if (dateNs === null) return null;
    firstDateNs ??= dateNs;
    return Number(dateNs - firstDateNs);
  };
}

const DATE =
  /^(?:#inst\s*)?"?(\d{4})[-/](\d\d)[-/](\d\d)[T ](\d\d):(\d\d)(?::(\d\d)(?:[.,](\d{1,9}))?)?\s?(?:Z|([+-])(\d\d)(?::?(\d\d))?)?(?:\[[\w/+-]+\])?"?$/;

/**
 * Parses a date and time to nanoseconds since 1970, or returns null. Avoids `Date`, which simulations must
 * not use.
 */
function nsOfDate(text: string): bigint | null {
  const parts = DATE.exec(text);
  if (parts === null) return null;
  const [year = 0, month = 0, day = 0, hours = 0, minutes = 0, seconds = 0] = parts
    .slice(1, 7)
    .map((part) => Number(part ?? 0));
  const [fraction = "", sign, zoneHours = 0, zoneMinutes = 0] = parts.slice(7);
  const aheadMinutes = (sign === "-" ? -1 : 1) * (Number(zoneHours) * 60 + Number(zoneMinutes));
  const wholeMinutes = (daysSince1970(year, month, day) * 24 + hours) * 60 + minutes - aheadMinutes;
  return BigInt(wholeMinutes * 60 + seconds) * 1_000_000_000n + BigInt(fraction.padEnd(9, "0"));
}
