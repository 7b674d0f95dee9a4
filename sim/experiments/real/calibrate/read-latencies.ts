/**
 * Reads measured latencies from a table, as monitoring tools and spreadsheets save it: either a column of
 * samples, or a column of percentiles with a column of their latencies.
 */
import { decodeText, TextError } from "@phyxius/text";
import { shown } from "../../../engine/plan/load/load-problem.ts";
import { type Decimal, numberOf } from "../../../engine/plan/recorded/time-text.ts";
import { type LatencyPoints, pointsOf } from "./latency-points.ts";
import { type TableColumn, readColumns } from "./read-columns.ts";
import { MS_PER_UNIT, type LatencyUnit } from "./units.ts";

export interface TableOptions {
  /** The name of the column, or its number from 1. */
  readonly column?: string | undefined;
  readonly unit?: LatencyUnit | undefined;
  readonly decimal?: Decimal | undefined;
}

/** Thrown if a table cannot be used. The message gives the file and line, and says what to do. */
export class TableError extends Error {
  override readonly name = "TableError";
}

/** Spellings of units at the end of a value or of the name of a column. */
const UNIT_WORDS: Readonly<Record<string, LatencyUnit>> = {
  us: "us",
  µs: "us",
  μs: "us",
  usec: "us",
  micros: "us",
  microseconds: "us",
  ms: "ms",
  msec: "ms",
  millis: "ms",
  milliseconds: "ms",
  s: "s",
  sec: "s",
  secs: "s",
  seconds: "s",
};
const UNIT_AT_END = new RegExp(`(?:^|[\\s_([/\\d-])(${Object.keys(UNIT_WORDS).join("|")})[\\s\\])]*$`, "iu");
const PERCENTILE = /^(p|perc(ent(ile)?)?|quantile|share)\b|^%$/i;
const ROUND_TRIP = /rtt|round.?trip|ping/i;
const DELAY = /latency|delay|duration|took|time|rtt|round.?trip|ping|fsync|sync/i;

/** Parses a table of latencies into a distribution. Round-trip times are halved. @throws TableError */
export function readLatencies(file: string, bytes: Uint8Array, options: TableOptions): LatencyPoints {
  const columns = readColumns(textOf(file, bytes));
  const delays = delaysIn(file, columns, options.column);
  const unit = options.unit ?? unitOf(delays.name);
  const decimal = options.decimal ?? decimalOf(file, delays);
  const scale = ROUND_TRIP.test(delays.name) ? 0.5 : 1;
  const read = ({ line, text }: TableColumn["cells"][number]): number => {
    const own = UNIT_AT_END.exec(text)?.[1];
    const number = numberOf(own === undefined ? text : text.trim().slice(0, -own.length), decimal);
    if (!(number >= 0)) {
      throw new TableError(`${file}:${line}: expected a delay, such as 1.5 or 350us, got ${shown(text)}`);
    }
    const found = own === undefined ? unit : UNIT_WORDS[own.toLowerCase()];
    if (found === undefined) {
      throw new TableError(`${file}:${line}: cannot tell the unit of ${shown(text)}: add --unit us, ms or s`);
    }
    return number * MS_PER_UNIT[found] * scale;
  };
  const percentiles = columns.find((column) => column !== delays && isPercentiles(column));
  if (percentiles === undefined) return pointsOf(delays.cells.map(read));
  return percentilePoints(file, percentiles, new Map(delays.cells.map((cell) => [cell.line, read(cell)])));
}

function textOf(file: string, bytes: Uint8Array): string {
  try {
    return decodeText(bytes);
  } catch (error) {
    if (!(error instanceof TextError)) throw error;
    const line = error.position === null ? "" : `:${error.position.line}`;
    throw new TableError(`${file}${line}: ${error.message}`);
  }
}

function delaysIn(file: string, columns: readonly TableColumn[], wanted: string | undefined): TableColumn {
  const filled = columns.filter(({ cells }) => cells.length > 0);
  const names = filled.map(({ name, place }) => (name === "" ? String(place) : `"${name}"`)).join(", ");
  if (wanted !== undefined) {
    const plain = wanted.trim().toLowerCase();
    const found =
      filled.find(({ name }) => name.toLowerCase() === plain) ??
      filled.find(({ place }) => String(place) === plain);
    if (found !== undefined) return found;
    throw new TableError(`${file}: no column is called "${wanted}"; it has ${names}`);
  }
  const possible = filled.filter((column) => !isPercentiles(column));
  const named = possible.filter(({ name }) => DELAY.test(name) || UNIT_AT_END.test(name));
  const [first, ...others] = named.length > 0 ? named : possible;
  if (first === undefined) throw new TableError(`${file}: no delays in it`);
  if (others.length > 0)
    throw new TableError(`${file}: say which column has the delays: --column with one of ${names}`);
  return first;
}

function unitOf(name: string): LatencyUnit | undefined {
  return UNIT_WORDS[UNIT_AT_END.exec(name)?.[1]?.toLowerCase() ?? ""];
}

/** Detects a column's decimal mark. Throws if both marks fit and give different numbers, as in `1,234`. */
function decimalOf(file: string, { cells }: TableColumn): Decimal {
  const numbers = cells.map(({ line, text }) => ({
    line,
    text,
    plain: text.replace(/[^\d.,'’\s]+\s*$/u, ""),
  }));
  const fits = (decimal: Decimal): boolean =>
    numbers.every(({ plain }) => !Number.isNaN(numberOf(plain, decimal)));
  if (!fits(",")) return ".";
  if (!fits(".")) return ",";
  const doubtful = numbers.find(({ plain }) => numberOf(plain, ".") !== numberOf(plain, ","));
  if (doubtful === undefined) return ".";
  const { line, text } = doubtful;
  throw new TableError(
    `${file}:${line}: ${shown(text)} has a separator that could mark decimals or thousands: add --decimal . or --decimal ,`,
  );
}

function isPercentiles({ name, cells }: TableColumn): boolean {
  return (
    cells.length > 0 &&
    (PERCENTILE.test(name) || cells.every(({ text }) => /^(p\s?[\d.,]+|[\d.,]+\s?%)$/i.test(text)))
  );
}

function percentilePoints(
  file: string,
  { cells }: TableColumn,
  delays: ReadonlyMap<number, number>,
): LatencyPoints {
  const numbers = cells.map(({ line, text }) => {
    // Many tools write p999 for 99.9 percent.
    const plain = text.replace(/^p\s?(?!100$)(\d\d)(\d+)$/i, "$1.$2");
    const number = Number(plain.replace(",", ".").replace(/^p\s?|\s?%$/gi, ""));
    if (number >= 0 && number <= 100) return { line, number, isPercent: /[p%]/i.test(text) };
    throw new TableError(`${file}:${line}: expected a percentile, such as 99 or p99, got ${shown(text)}`);
  });
  const isPercent = numbers.some(({ number, isPercent: isMarked }) => isMarked || number > 1);
  const points = numbers
    .flatMap(({ line, number }) => {
      const ms = delays.get(line);
      return ms === undefined ? [] : [[isPercent ? number / 100 : number, ms] as const];
    })
    .sort(([a], [b]) => a - b);
  points.forEach(([, ms], index) => {
    const before = points[index - 1]?.[1] ?? 0;
    if (ms < before)
      throw new TableError(`${file}: the delays of higher percentiles fall from ${before} to ${ms} ms`);
  });
  const [first, last] = [points[0], points.at(-1)];
  if (first === undefined || last === undefined) throw new TableError(`${file}: no percentile has a delay`);
  return [
    ...(first[0] > 0 ? [[0, first[1]] as const] : []),
    ...points,
    ...(last[0] < 1 ? [[1, last[1]] as const] : []),
  ];
}
