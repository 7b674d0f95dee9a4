import { daysSince1970 } from "../../plan/recorded/time-text.ts";
import { excerpt, HistoryProblem } from "./history-problem.ts";

/** More digits than a number has exactly. */
const LONG = /^-?\d{16,}$/;

/** What else programs call the time of an event. It is one if it reads like a time. */
export const OTHER_TIME_NAMES: readonly string[] =
  "timestamp ts at t time-ns time_ns time-ms time_ms wall-time wall_time".split(" ");

/**
 * Reads times as they are written: nanoseconds, or a date with a time. Since 1970 there have been more nanoseconds than a
 * number can hold, and what matters is how far times are apart: then they are counted from the first one.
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
 * The same for an event, whose time may have several names.
 *
 * @returns is given the text of each field, empty for one that is not there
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

/** Milliseconds with all the digits of their nanoseconds. What is no number stays as it is. */
function nsTextOfMs(text: string): string {
  const [, whole, fraction = ""] = /^"?(\d+)(?:\.(\d*))?[NM"]?$/.exec(text) ?? [];
  if (whole !== undefined) return whole + fraction.padEnd(6, "0").slice(0, 6);
  const ms = Number(text);
  return Number.isFinite(ms) ? `${Math.round(ms * 1_000_000)}` : text;
}

/** Null for what is no time. */
function createClock(): (text: string) => number | null {
  /** Long and short numbers count from the same moment, or they could not be compared. */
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

/** Nanoseconds since the year 0 of a date with a time; null when it is none. Simulations have no `Date`. */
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
