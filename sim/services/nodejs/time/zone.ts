/** Time zone calculations that do not depend on the host's zone. */
const formats = new Map<string, Intl.DateTimeFormat>();
const MS_PER_MINUTE = 60_000;

/** The real class, saved before the simulator replaces it. */
const { DateTimeFormat } = Intl;

export const UTC = "UTC";

/** Converts a value of `TZ` into a valid zone name, or UTC if it is unknown. */
export function zoneOf(name: string | undefined): string {
  if (name === undefined || name === "" || name === UTC) return UTC;
  const zone = name.replace(/^:/, "");
  return formatOf(zone) === null ? UTC : zone;
}

function formatOf(timeZone: string): Intl.DateTimeFormat | null {
  let format = formats.get(timeZone);
  if (format !== undefined) return format;
  try {
    format = new DateTimeFormat("en-US", {
      timeZone,
      hourCycle: "h23",
      era: "short",
      year: "numeric",
      month: "numeric",
      day: "numeric",
      hour: "numeric",
      minute: "numeric",
      second: "numeric",
    });
  } catch {
    return null;
  }
  formats.set(timeZone, format);
  return format;
}

/** Returns the zone's offset from UTC at the given time. Positive means ahead of UTC. */
export function offsetMs(zone: string, atMs: number): number {
  const format = zone === UTC ? null : formatOf(zone);
  if (format === null || Number.isNaN(atMs)) return 0;
  const parts = Object.fromEntries(format.formatToParts(atMs).map(({ type, value }) => [type, value]));
  const year = Number(parts["year"]);
  const shown = new Date(0);
  shown.setUTCFullYear(
    parts["era"] === "BC" ? 1 - year : year,
    Number(parts["month"]) - 1,
    Number(parts["day"]),
  );
  shown.setUTCHours(Number(parts["hour"]), Number(parts["minute"]), Number(parts["second"]));
  return shown.getTime() - Math.floor(atMs / 1000) * 1000;
}

/** Converts a local time in `zone`, encoded as if it were UTC, into a real timestamp. */
export function momentOf(zone: string, shownMs: number): number {
  if (zone === UTC) return shownMs;
  const before = offsetMs(zone, shownMs - DAY_MS);
  const guess = shownMs - before;
  const offset = offsetMs(zone, guess);
  if (offset === before) return guess;
  // The offset changes near this time. A repeated local time maps to its first occurrence, and a skipped one
  // moves forward.
  const other = shownMs - offset;
  return offsetMs(zone, other) === offset ? other : guess;
}

const DAY_MS = 24 * 60 * MS_PER_MINUTE;

/** Formats a zone as `Date.toString` does, such as `GMT+0900 (Japan Standard Time)`. */
export function describeZone(zone: string, atMs: number): string {
  const minutes = Math.round(offsetMs(zone, atMs) / MS_PER_MINUTE);
  const ahead = Math.abs(minutes);
  const digits = String(Math.floor(ahead / 60) * 100 + (ahead % 60)).padStart(4, "0");
  const parts = new DateTimeFormat("en-US", { timeZone: zone, timeZoneName: "long" }).formatToParts(atMs);
  const name = parts.find(({ type }) => type === "timeZoneName")?.value;
  return `GMT${minutes < 0 ? "-" : "+"}${digits} (${name})`;
}
