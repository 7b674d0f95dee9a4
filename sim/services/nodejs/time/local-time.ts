/**
 * Makes local time follow each program's `TZ` variable (UTC by default) instead of the host's zone. All
 * programs share `Date.prototype`, so the replaced methods look up the running program.
 */
import { runningInstance } from "../program-instance.ts";
import { type Replacement, replaceMethod, replaceProperty } from "../replacement.ts";
import { describeZone, momentOf, offsetMs, zoneOf } from "./zone.ts";
import { replaceArguments, withLocale } from "../host/locale.ts";

type Method = (this: Date, ...args: never[]) => unknown;

/** Returns the running program's time zone, or null outside simulated programs. */
function ownZone(): string | null {
  const instance = runningInstance();
  return instance === null ? null : zoneOf(instance.env["TZ"]);
}

/**
 * Replaces a local-time method of `Date`. The first argument of `make` is a date whose UTC fields hold the
 * local time.
 */
function replaceLocal(
  name: string,
  make: (shown: Date, zone: string, date: Date, args: never[]) => unknown,
): Replacement {
  return replaceMethod(Date.prototype, name, (original: Method): Method => {
    return function local(...args) {
      const zone = ownZone();
      if (zone === null) return Reflect.apply(original, this, args);
      const atMs = this.getTime();
      return make(new Date(atMs + offsetMs(zone, atMs)), zone, this, args);
    };
  });
}

const PARTS = ["FullYear", "Month", "Date", "Day", "Hours", "Minutes", "Seconds", "Milliseconds"] as const;

type Utc = Readonly<Record<string, (...args: never[]) => number>>;

const getters = PARTS.map((part) =>
  replaceLocal(`get${part}`, (shown) => (shown as unknown as Utc)[`getUTC${part}`]?.call(shown)),
);

const setters = PARTS.filter((part) => part !== "Day").map((part) =>
  replaceLocal(`set${part}`, (shown, zone, date, args) => {
    // Setting the year of an invalid date makes it valid, as the specification requires.
    if (part === "FullYear" && Number.isNaN(shown.getTime())) shown.setTime(0);
    (shown as unknown as Utc)[`setUTC${part}`]?.apply(shown, args);
    return date.setTime(momentOf(zone, shown.getTime()));
  }),
);

const isInvalid = (date: Date): boolean => Number.isNaN(date.getTime());
/** Formats the day as `toString` does, such as `Thu Jan 01 1970`. */
function dayOf(shown: Date): string {
  const [, weekday, day, month, year] = /^(\w+), (\d+) (\w+) (\S+)/.exec(shown.toUTCString()) ?? [];
  return `${weekday} ${month} ${day} ${year}`;
}
const timeOf = (shown: Date, zone: string, date: Date): string =>
  `${shown.toISOString().slice(-13, -5)} ${describeZone(zone, date.getTime())}`;

/** Adds the program's time zone to `Intl` arguments that do not specify one. */
function withZone(args: readonly unknown[]): unknown[] {
  const [locales, given] = withLocale(args);
  const zone = ownZone();
  if (zone === null) return [...args];
  const options = given as { readonly timeZone?: unknown } | undefined;
  return [locales, { ...options, timeZone: options?.timeZone === undefined ? zone : options.timeZone }];
}

const texts = [
  replaceLocal("toString", (shown, zone, date) =>
    isInvalid(date) ? "Invalid Date" : `${dayOf(shown)} ${timeOf(shown, zone, date)}`,
  ),
  replaceLocal("toDateString", (shown) => (isInvalid(shown) ? "Invalid Date" : dayOf(shown))),
  replaceLocal("toTimeString", (shown, zone, date) =>
    isInvalid(date) ? "Invalid Date" : timeOf(shown, zone, date),
  ),
  replaceLocal("getTimezoneOffset", (shown, _zone, date) =>
    Math.trunc((date.getTime() - shown.getTime()) / 60_000),
  ),
  replaceLocal("getYear", (shown) => shown.getUTCFullYear() - 1900),
  replaceLocal("setYear", (_shown, _zone, date, [given]) => {
    const year = Math.trunc(Number(given));
    return date.setFullYear(year >= 0 && year <= 99 ? 1900 + year : year);
  }),
  ...["toLocaleString", "toLocaleDateString", "toLocaleTimeString"].map((name) =>
    replaceArguments(Date.prototype, name, withZone),
  ),
  replaceArguments(Intl, "DateTimeFormat", withZone),
];

type Format = (date?: Date | number) => unknown;

/** Defaults a missing date to the current simulated time. */
const dateOf = (date?: Date | number): Date | number | undefined =>
  date === undefined ? runningInstance()?.watch.look().wallMs : date;

const formats = Intl.DateTimeFormat.prototype;
const formatOf = Object.getOwnPropertyDescriptor(formats, "format") as Required<PropertyDescriptor>;
const currentTimeDefaults: readonly Replacement[] = [
  replaceMethod(formats, "formatToParts", (original: Format): Format => {
    return function formatToParts(this: Intl.DateTimeFormat, date) {
      return Reflect.apply(original, this, [dateOf(date)]);
    };
  }),
  replaceProperty(formats, "format", {
    get(this: Intl.DateTimeFormat): Format {
      const format = Reflect.apply(formatOf.get, this, []) as Format;
      return (date) => format(dateOf(date));
    },
  }),
];

export const localTimeReplacements: readonly Replacement[] = [
  ...getters,
  ...setters,
  ...texts,
  ...currentTimeDefaults,
];

const ISO_WITHOUT_ZONE = /^[+-]?\d{4,6}-\d\d-\d\dT\d\d:\d\d(?::\d\d(?:\.\d+)?)?$/;
const ISO_DAY = /^[+-]?\d{4,6}(?:-\d\d){0,2}$/;
/**
 * Matches a zone name, or a UTC offset after a time. The time is required so that `-2024` in `12-31-2024` is
 * not an offset.
 */
const WITH_ZONE =
  /\b(?:Z|UTC?|GMT|[ECMP][SD]T)\b|\dZ\b|(?::\d\d(?:\.\d+)?(?:\s*[ap]m)?|GMT|UTC?)\s*[+-]\d\d:?\d\d\b/i;
/** Matches parenthesized text, which `Date.parse` ignores. */
const REMARK = /\([^)]*\)/g;

/**
 * Like `Date.parse`, but reads text without a zone as local time in `zone`. A date-only ISO 8601 string stays
 * UTC.
 */
export function parseLocal(text: string, zone: string): number {
  if (ISO_WITHOUT_ZONE.test(text)) return momentOf(zone, Date.parse(`${text}Z`));
  if (ISO_DAY.test(text) || WITH_ZONE.test(text.replace(REMARK, ""))) return Date.parse(text);
  return momentOf(zone, Date.parse(`${text} UTC`));
}
