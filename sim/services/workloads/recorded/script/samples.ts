/** Constants that replace recorded numbers and dates. They preserve ordering, which services check. */
import { WALL_START_MS } from "../../../../engine/world/clocks/machine-clock.ts";

/**
 * Numbers up to this size (quantities, pages, ratings) are kept: they identify nobody, and the bug search
 * needs them.
 */
const SMALL_MAX = 20;
export const NUMBER = /^-?(?:0|[1-9]\d{0,8})(?:\.\d+)?$/;
export const isSmall = (text: string): boolean => /^-?\d+$/.test(text) && Math.abs(Number(text)) <= SMALL_MAX;

/**
 * Keeps only a number's first digit and magnitude, so that two withdrawals of 80 still overdraw 100. A digit
 * string that does not end in 0 may be a code, so it keeps only its length.
 */
export function sampleNumber(value: string | number): string {
  const [, sign = "", first = "", rest = "", fraction] =
    /^(-?)(\d)(\d*)(?:\.(\d+))?$/.exec(String(value)) ?? [];
  const isCode = typeof value === "string" && /^\d*[1-9]$/.test(value);
  const whole = sign + (isCode ? "1" : first) + "0".repeat(rest.length);
  return fraction === undefined
    ? whole
    : `${whole}.${"5".padEnd(typeof value === "string" ? fraction.length : 1, "0")}`;
}

/** Matches an ISO 8601 date, time, or both. */
const MOMENT = /^(?=.)(\d{4}-\d\d-\d\d)?(?:(^|[T ])(\d\d?:\d\d)(:\d\d(?:\.\d+)?)?(Z|[+-]\d\d:?\d\d)?)?$/;
/** Dates before the recording are moved to 1990, early enough to be an adult's birthday. */
const PAST = Date.UTC(1990, 0, 1);
/**
 * Dates from the recording's day onward are moved this many years past both the recording and the start of a
 * run.
 */
const YEARS_AHEAD = 4;
const DAY_MS = 86_400_000;
const [FIRST_MINUTE, MINUTES] = [9 * 60, 8 * 60];

export interface Times {
  readonly recordedMs: number;
  /** The wall-clock time at the start of a run. */
  readonly startMs: number;
}

/**
 * Given all values of a recording, returns a function that maps a date or time to its replacement, and other
 * text to undefined.
 */
export function createSampleDates(
  texts: readonly string[],
  { recordedMs, startMs }: Times = { recordedMs: WALL_START_MS, startMs: WALL_START_MS },
): (text: string) => string | undefined {
  const today = new Date(recordedMs).toISOString().slice(0, 10);
  const futureMs = Date.UTC(new Date(Math.max(recordedMs, startMs)).getUTCFullYear() + YEARS_AHEAD, 0, 1);
  const moments = texts.map((text) => MOMENT.exec(text) ?? []);
  const sorted = (all: readonly string[]): string[] => [...new Set(all)].sort();
  const days = sorted(moments.flatMap(([, day]) => day ?? []));
  const times = sorted(moments.flatMap((parts) => parts[3]?.padStart(5, "0") ?? []));
  const pastCount = days.filter((day) => day < today).length;

  function dayFor(day: string): string {
    const rank = days.filter((each) => each < day).length;
    const ms = day < today ? PAST + rank * DAY_MS : futureMs + (rank - pastCount) * DAY_MS;
    return new Date(ms).toISOString().slice(0, 10);
  }
  function timeFor(time: string): string {
    const step = Math.min(60, MINUTES / Math.max(1, times.length));
    const minute =
      FIRST_MINUTE + Math.floor(step * times.filter((each) => each < time.padStart(5, "0")).length);
    return new Date(minute * 60_000).toISOString().slice(11, 16);
  }
  return (text) => {
    const [all, day, gap = "", time, seconds = "", zone = ""] = MOMENT.exec(text) ?? [];
    if (all === undefined) return undefined;
    const rest = (seconds + zone).replaceAll(/\d/g, "0").replace("-", "+");
    return (day === undefined ? "" : dayFor(day)) + (time === undefined ? "" : gap + timeFor(time) + rest);
  };
}
