import { compareTexts, groupBy } from "../kernel/collections.ts";

/** The `CodePoint` name that marks a statement which writes to a data store. */
export const WRITE = "write";

/**
 * A coverage point, with a line and column counted from 1. Its name is a function name, the number of a
 * branch's arm, or `WRITE`.
 */
export type CodePoint = readonly [
  kind: "statement" | "function" | "branch" | "catch",
  line: number,
  column: number,
  name: string,
];

export interface FileCoverage {
  /** The path, relative to the folder in which the command was started. */
  readonly file: string;
  /** The file's coverage points, without duplicates, sorted by `comparePoints`. */
  readonly points: readonly CodePoint[];
  /** How often each of `points` was reached. */
  readonly counts: readonly number[];
}

export const comparePoints = (a: CodePoint, b: CodePoint): number =>
  a[1] - b[1] || a[2] - b[2] || compareTexts(a[0], b[0]) || compareTexts(a[3], b[3]);

/** Adds up the entries of each file. The result does not depend on their order. */
export function mergeCoverage(all: readonly FileCoverage[]): FileCoverage[] {
  const files = [...groupBy(all, ({ file }) => file).values()];
  return files.map((own) => own.reduce(mergeFile)).sort((a, b) => compareTexts(a.file, b.file));
}

/**
 * Merges two coverages of one file. Their points can differ, if two bundles contain different parts of the
 * file.
 */
function mergeFile(a: FileCoverage, b: FileCoverage): FileCoverage {
  const points: CodePoint[] = [];
  const counts: number[] = [];
  for (let [i, j] = [0, 0]; i < a.points.length || j < b.points.length;) {
    const [one, other] = [a.points[i], b.points[j]];
    const order = one === undefined ? 1 : other === undefined ? -1 : comparePoints(one, other);
    points.push((order <= 0 ? one : other) as CodePoint);
    counts.push((order <= 0 ? (a.counts[i++] ?? 0) : 0) + (order >= 0 ? (b.counts[j++] ?? 0) : 0));
  }
  return { file: a.file, points, counts };
}

/** Lists the write statements that never ran, with one entry such as `orders.ts:12,40` per file. */
export function unreachedWrites(files: readonly FileCoverage[]): string[] {
  return files.flatMap(({ file, points, counts }) => {
    const lines = points.flatMap(([kind, line, , name], at) =>
      kind === "statement" && name === WRITE && counts[at] === 0 ? line : [],
    );
    return lines.length === 0 ? [] : `${file}:${[...new Set(lines)].join(",")}`;
  });
}

/** What one run of programs has covered. */
export interface RunCoverage {
  readonly code: readonly FileCoverage[];
  /** The distinct combinations of call kind, response status and outcome that occurred. */
  readonly calls: readonly string[];
}
