/** Time zones, apart from the one of this computer. */
const formats = new Map<string, Intl.DateTimeFormat>();
const MS_PER_MINUTE = 60_000;

/** Taken before anybody replaces it. */
const { DateTimeFormat } = Intl;

export const UTC = "UTC";

/** @param name as in `TZ` @returns the name of a zone that there is */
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

/** How far the clocks of a zone are ahead of UTC at a moment. */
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

/** The moment at which the clocks of a zone show a time, which is given as if it were UTC. */
export function momentOf(zone: string, shownMs: number): number {
  if (zone === UTC) return shownMs;
  const before = offsetMs(zone, shownMs - DAY_MS);
  const guess = shownMs - before;
  const offset = offsetMs(zone, guess);
  if (offset === before) return guess;
  // Clocks are put forward or back that day. What they show twice is the first, and what they skip is counted on.
  const other = shownMs - offset;
  return offsetMs(zone, other) === offset ? other : guess;
}

const DAY_MS = 24 * 60 * MS_PER_MINUTE;

/** As `Date` names it, such as `GMT+0900 (Japan Standard Time)`. */
export function describeZone(zone: string, atMs: number): string {
  const minutes = Math.round(offsetMs(zone, atMs) / MS_PER_MINUTE);
  const ahead = Math.abs(minutes);
  const digits = String(Math.floor(ahead / 60) * 100 + (ahead % 60)).padStart(4, "0");
  const parts = new DateTimeFormat("en-US", { timeZone: zone, timeZoneName: "long" }).formatToParts(atMs);
  const name = parts.find(({ type }) => type === "timeZoneName")?.value;
  return `GMT${minutes < 0 ? "-" : "+"}${digits} (${name})`;
}
