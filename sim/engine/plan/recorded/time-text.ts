/**
 * Parses times as programs and spreadsheets write them. Each function returns seconds or the unit of the
 * trace, or NaN if the text is not a time.
 */

export type Decimal = "." | ",";
export type DateOrder = "day-first" | "month-first";

/**
 * Parses a number. Thousands may be separated by spaces, apostrophes, or whichever of point and comma is not
 * the decimal mark.
 */
export function numberOf(text: string, decimal: Decimal): number {
  const trimmed = text.trim();
  const grouped = decimal === "." ? POINT_GROUPED : COMMA_GROUPED;
  const plain = grouped.test(trimmed)
    ? trimmed.replaceAll(decimal === "." ? /[\s'’,]/g : /[\s'’.]/g, "")
    : trimmed;
  if (plain === "" || (decimal === "," && plain.includes("."))) return Number.NaN;
  const value = Number(decimal === "," ? plain.replace(",", ".") : plain);
  return Number.isFinite(value) ? value : Number.NaN;
}

const POINT_GROUPED = /^[+-]?[1-9]\d{0,2}(?:[\s'’,]\d{3})+(?:\.\d+)?$/;
const COMMA_GROUPED = /^[+-]?[1-9]\d{0,2}(?:[\s'’.]\d{3})+(?:,\d+)?$/;

/**
 * Parses a date, a time of day, or both, into seconds. It accepts ISO 8601 and the formats of common logs and
 * spreadsheets. If a date consists only of numbers with slashes or dashes, `order` says which one is the
 * month.
 */
export function dateOf(text: string, order: DateOrder): number {
  const plain = text
    .trim()
    .replace(/^\[(.*)\]$/, "$1")
    .replace(COMPACT, "$1-$2-$3T$4:$5:$6")
    .replace(TWELVE_HOURS, "1970-01-01 $&");
  if (DURATION.test(plain)) {
    return plain
      .replace(",", ".")
      .split(":")
      .reduce((seconds, part) => seconds * 60 + Number(part), 0);
  }
  const [, day = plain, hours = "0", minutes = "0", seconds = "0", fraction = "0", half, zone = ""] =
    DAY_AND_TIME.exec(plain) ?? [];
  const days = dayOf(day.replace(WEEKDAY, ""), order);
  const hour = half === undefined ? Number(hours) : (Number(hours) % 12) + (/p/i.test(half) ? 12 : 0);
  if (hour > 24 || Number(minutes) > 59 || Number(seconds) > 60) return Number.NaN;
  const [, sign, zoneHours = "0", zoneMinutes = "0"] = /^([+-])(\d\d):?(\d\d)?$/.exec(zone) ?? [];
  const offset = (Number(zoneHours) * 60 + Number(zoneMinutes)) * (sign === "-" ? -60 : 60);
  return days * 86_400 + hour * 3600 + Number(minutes) * 60 + Number(`${seconds}.${fraction}`) - offset;
}

/** Matches compact timestamps such as `20240131101503` and `20240131T101503Z`. */
const COMPACT = /^((?:19|20)\d\d)(\d\d)(\d\d)[T ]?(\d\d)(\d\d)(\d\d)(?=$|[.,Z+-])/;
/** Matches a 12-hour time without a date, such as `1:15:03 PM`. */
const TWELVE_HOURS = /^\d\d?:\d\d(?::\d\d(?:[.,]\d+)?)? ?[AP]\.?M\.?$/i;
const DURATION = /^(?:\d+:)?\d+:\d\d(?:[.,]\d+)?$/;
const DAY_AND_TIME =
  /^(.*?)(?:[T:]|,? +)(\d{1,2}):(\d\d)(?::(\d\d)(?:[.,](\d+))?)? ?([AP]\.?M\.?)? ?(Z|UTC|GMT|[+-]\d\d(?::?\d\d)?)?$/i;
const WEEKDAY = /^(?:mon|tue|wed|thu|fri|sat|sun)[a-z]*\.?,? +/i;
const MONTHS = ["jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"];

/** Parses a date into days since 1970. */
function dayOf(text: string, order: DateOrder): number {
  const yearFirst = /^(\d{4})([-/.])(\d\d?)\2(\d\d?)$/.exec(text);
  if (yearFirst !== null) return daysOf(yearFirst[1], yearFirst[3], yearFirst[4]);
  const yearLast = /^(\d\d?)([-/.])(\d\d?)\2(\d{4}|\d\d)$/.exec(text);
  if (yearLast !== null) {
    const [, first, separator, second, year] = yearLast;
    const isDayFirst = order === "day-first" || separator === ".";
    return isDayFirst ? daysOf(year, second, first) : daysOf(year, first, second);
  }
  const named = /^(\d\d?)[-/ .]+([a-z]{3,9})\.?[-/ ,]+(\d{4}|\d\d)$/i.exec(text);
  if (named !== null) return daysOf(named[3], monthOf(named[2]), named[1]);
  const monthFirst = /^([a-z]{3,9})\.? +(\d\d?),? +(\d{4})$/i.exec(text);
  return monthFirst === null ? Number.NaN : daysOf(monthFirst[3], monthOf(monthFirst[1]), monthFirst[2]);
}

function monthOf(name = ""): number {
  return MONTHS.indexOf(name.slice(0, 3).toLowerCase()) + 1;
}

/** Days since 1970 in the Gregorian calendar. */
function daysOf(yearText = "", monthText: string | number = "", dayText = ""): number {
  const year = Number(yearText) + (yearText.length === 2 ? 2000 : 0);
  const month = Number(monthText);
  const day = Number(dayText);
  if (month < 1 || month > 12 || day < 1 || day > 31) return Number.NaN;
  return daysSince1970(year, month, day);
}

export function daysSince1970(year: number, month: number, day: number): number {
  // Count years from March, so that the leap day is the last day of a year.
  const years = month > 2 ? year : year - 1;
  const dayOfYear = Math.floor((153 * ((month + 9) % 12) + 2) / 5) + day - 1;
  const leapDays = Math.floor(years / 4) - Math.floor(years / 100) + Math.floor(years / 400);
  return years * 365 + leapDays + dayOfYear - 719_468;
}
