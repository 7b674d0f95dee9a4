import { instant } from "../../../engine/text/time-text.ts";

/** Formats an integer with thousands separators, as in "12,345". */
export function count(value: number): string {
  return Math.round(value)
    .toString()
    .replaceAll(/\B(?=(\d{3})+$)/g, ",");
}

/** Formats a count with its noun, as in "1 seed" or "1,200 seeds". */
export function counted(value: number, noun: string): string {
  return `${count(value)} ${noun}${value === 1 ? "" : "s"}`;
}

/** Formats a measured rate with at most three significant digits, as in "312,000". */
export function rate(perSecond: number): string {
  if (!Number.isFinite(perSecond)) return "-";
  if (perSecond < 1000) return count(perSecond);
  const unit = 10 ** (Math.floor(Math.log10(perSecond)) - 2);
  return count(Math.round(perSecond / unit) * unit);
}

const SECOND = 1000;
const MINUTE = 60 * SECOND;
const HOUR = 60 * MINUTE;
const DAY = 24 * HOUR;
const YEAR = 365 * DAY;

/** Formats a duration in at most two units, as in "850 ms", "12.5 s", "3 m 20 s" or "2 d 3 h". */
export function span(ms: number): string {
  if (ms < SECOND - 0.5) return `${Math.round(ms)} ms`;
  if (ms < MINUTE - 50) return `${(ms / SECOND).toFixed(1)} s`;
  if (ms < HOUR - SECOND / 2) return two(ms, MINUTE, "m", SECOND, "s");
  if (ms < DAY - MINUTE / 2) return two(ms, HOUR, "h", MINUTE, "m");
  if (ms < YEAR) return two(ms, DAY, "d", HOUR, "h");
  return `${(ms / YEAR).toFixed(1)} years`;
}

function two(ms: number, large: number, largeUnit: string, small: number, smallUnit: string): string {
  const smalls = Math.round(ms / small);
  const perLarge = large / small;
  return `${Math.floor(smalls / perLarge)} ${largeUnit} ${smalls % perLarge} ${smallUnit}`;
}

/** Formats intervals of virtual time, padded so that they align, as in "  80.918 to 2407.162". */
export function intervals(list: readonly { readonly fromUs: number; readonly toUs: number }[]): string[] {
  const fromWidth = Math.max(0, ...list.map(({ fromUs }) => instant(fromUs).length));
  const toWidth = Math.max(0, ...list.map(({ toUs }) => instant(toUs).length));
  return list.map(
    ({ fromUs, toUs }) => `${instant(fromUs).padStart(fromWidth)} to ${instant(toUs).padStart(toWidth)}`,
  );
}

/** Formats milliseconds without rounding or changing the unit, as in "20 ms" or "1500 ms". */
export function exactSpan(ms: number): string {
  return `${ms} ms`;
}

/** Formats a fraction as a percentage, as in "5 %". */
export function percent(share: number): string {
  return `${Number((share * 100).toPrecision(3))} %`;
}

/** Formats the non-zero amounts, as in "3 lost" and "1 damaged". */
export function amountTexts(amounts: readonly (readonly [amount: number, what: string])[]): string[] {
  return amounts.filter(([amount]) => amount > 0).map(([amount, what]) => `${count(amount)} ${what}`);
}
