import { shown } from "../load/load-problem.ts";
import type { ScenarioTrace } from "../scenario/scenario-trace.ts";
import type { CsvRecord } from "./csv.ts";
import { RecordingError } from "./recording.ts";
import { type DateOrder, dateOf, type Decimal, numberOf } from "./time-text.ts";

/** Parses a time in the unit of the trace. Returns NaN if the text is not a time. */
export type ReadTime = (text: string) => number;

interface Reading {
  readonly option: "dates" | "decimal";
  readonly value: DateOrder | Decimal;
  readonly read: ReadTime;
}

const READINGS: readonly Reading[] = [
  ...(["day-first", "month-first"] as const).map((value): Reading => {
    return { option: "dates", value, read: (text) => dateOf(text.normalize("NFKC"), value) };
  }),
  ...([".", ","] as const).map((value): Reading => {
    return { option: "decimal", value, read: (text) => numberOf(text.normalize("NFKC"), value) };
  }),
];

/** A time format is rejected if it fits less than this fraction of the rows. */
const FITTING_SHARE_MIN = 0.9;

/**
 * Detects the format of times in a column. Times never decrease, which mostly shows whether `1,234` is more
 * than a thousand, and whether `01/02/2024` is in January. Only proportions matter, so two formats that agree
 * in these are equivalent.
 *
 * @throws RecordingError if two formats differ and nothing shows which one is right
 */
export function timeReader(
  file: string,
  rows: readonly CsvRecord[],
  place: number,
  given: Pick<ScenarioTrace, "dates" | "decimal">,
): ReadTime {
  const texts = rows.flatMap(({ fields, line }) => {
    const text = fields[place];
    return text === undefined || text.trim() === "" ? [] : [{ line, text }];
  });
  if (texts.length === 0) return (text) => numberOf(text, given.decimal ?? ".");
  const possible = READINGS.filter(({ option, value }) => (given[option] ?? value) === value).map(
    (reading) => {
      const times = texts.map(({ text }) => reading.read(text));
      return { ...reading, times, fittingCount: fittingCount(times) };
    },
  );
  const fitting = possible.filter((reading) => reading.fittingCount >= texts.length * FITTING_SHARE_MIN);
  const [first] = fitting;
  if (first === undefined) {
    // No format fits well, so use the best one. The rows that it cannot read are reported later, with their
    // line numbers.
    const best = possible.reduce((best, next) => (next.fittingCount > best.fittingCount ? next : best));
    return best.fittingCount === 0 ? (text) => numberOf(text, given.decimal ?? ".") : best.read;
  }
  const other = fitting.find(({ option, times }) => option === first.option && !areAlike(first.times, times));
  if (other === undefined) {
    // All fitting formats give the same times, so use the one that can parse the most rows.
    return fitting
      .filter(({ option }) => option === first.option)
      .reduce((best, next) => (next.fittingCount > best.fittingCount ? next : best)).read;
  }
  const at = first.times.findIndex((time, index) => !Object.is(time, other.times[index]));
  const { line, text } = texts[at] ?? { line: 1, text: "" };
  const [doubt, ways] =
    first.option === "dates"
      ? ["begin with the day or with the month", "dates: day-first or dates: month-first"]
      : ["use its last separator for decimals or for thousands", 'decimal: "." or decimal: ","'];
  throw new RecordingError(`${file}:${line}: ${shown(text)} may ${doubt}: say ${ways} in the trace`);
}

/** Counts the times that are valid and do not go backwards. */
function fittingCount(times: readonly number[]): number {
  let count = 0;
  let before = Number.NEGATIVE_INFINITY;
  for (const time of times) {
    if (!(time >= before)) continue;
    before = time;
    count++;
  }
  return count;
}

/** Whether the times have the same proportions in both formats. */
function areAlike(a: readonly number[], b: readonly number[]): boolean {
  const both = a.flatMap((time, index) => {
    const other = b[index] as number;
    return Number.isNaN(time) || Number.isNaN(other) ? [] : [{ a: time, b: other }];
  });
  const [start, end] = [both[0], both.at(-1)];
  if (start === undefined || end === undefined) return false;
  const lengthA = end.a - start.a;
  const lengthB = end.b - start.b;
  return both.every(({ a, b }) => {
    const shareA = lengthA === 0 ? 0 : (a - start.a) / lengthA;
    const shareB = lengthB === 0 ? 0 : (b - start.b) / lengthB;
    return Math.abs(shareA - shareB) < 1e-6;
  });
}
