/** Parses the user's setting for the wall clock time at which a run starts. */
import { types } from "node:util";

/**
 * The years 2000 to 2099, when simulated TLS certificates are valid. The range also rejects a timestamp in
 * seconds.
 */
const [START_MS_MIN, START_MS_END] = [946_684_800_000, 4_102_444_800_000];

/**
 * Matches an ISO 8601 date, or a date and time with a zone. A time without a zone would depend on the host.
 */
const MOMENT = /^(\d{4}-\d\d-\d\d)(?:[T ]\d\d:\d\d(?::\d\d(?:\.\d+)?)?(?:Z|[+-]\d\d:?\d\d))?$/;

export const EXPECTED_START =
  'expected a time from 2000 to 2099: a text with its zone, such as "2026-12-31T09:30:00Z", a Date, or milliseconds since 1970';

/** @returns milliseconds since 1970, or undefined if the value is not what `EXPECTED_START` describes */
export function wallStartOf(value: unknown): number | undefined {
  const ms = typeof value === "string" ? parsed(value) : typeof value === "number" ? value : dateMs(value);
  return ms >= START_MS_MIN && ms < START_MS_END ? Math.floor(ms) : undefined;
}

const dateMs = (value: unknown): number => (types.isDate(value) ? value.getTime() : Number.NaN);

function parsed(text: string): number {
  const [, day = ""] = MOMENT.exec(text) ?? [];
  // Reject impossible dates, because V8 would read 30 February as a day in March.
  return new Date(day).getUTCDate() === Number(day.slice(8)) ? Date.parse(text) : Number.NaN;
}
