/** What the runs of a campaign exercised in the source files of a user's policy. */
import { compareTexts, groupBy } from "../kernel/collections.ts";
import type { CodePoint } from "./code-coverage.ts";

/** The `CodePoint` name of a statement that a correct policy should never reach, such as a `throw`. */
export const FAILURE = "failure";

/**
 * The offsets of a condition's counters. An operand of `&&` or `||` has `mattered` if the whole expression
 * would have had another result without it. The last four describe two numbers that were compared.
 */
export const OUTCOME = { false: 0, true: 1, mattered: 2, less: 3, equal: 4, greater: 5, fractional: 6 };
export const OUTCOME_COUNT = 7;

export const CONDITION_KINDS = [
  "test",
  "operand",
  "last-else-if",
  "min",
  "max",
  "modulo",
  "slice",
  "fallback",
  "catch",
] as const;

export interface Condition {
  readonly kind: (typeof CONDITION_KINDS)[number];
  readonly line: number;
  readonly column: number;
  readonly text: string;
  /** The parts of a comparison, a remainder, `Math.min` or `Math.max`. */
  readonly parts?: readonly [left: string, operator: string, right: string] | undefined;
  /** The name of the top-level function's parameter that this condition compares with a string. */
  readonly option?: string | undefined;
}

export interface SourceOutline {
  /** The file's text, without secrets. */
  readonly text: string;
  readonly points: readonly CodePoint[];
  readonly conditions: readonly Condition[];
}

export type Extremes = readonly [leftMin: number, leftMax: number, rightMin: number, rightMax: number];

export interface SourceTally {
  /** The path, relative to the folder in which the command was started. */
  readonly file: string;
  /** Identifies the outline. A saved report has each outline only once. */
  readonly digest: string;
  readonly outline?: SourceOutline | undefined;
  readonly runCount: number;
  /** The number of runs that reached each point. */
  readonly reached: readonly number[];
  /** The number of runs with each outcome: `OUTCOME_COUNT` numbers for each condition. */
  readonly outcomes: readonly number[];
  /** For each condition, the range of the numbers that it compared, or null if there were none. */
  readonly extremes: readonly (Extremes | null)[];
}

export interface SourceRecorder {
  start(): void;
  /** Counts everything since `start` as one run. */
  tally(): SourceTally[];
}

/** In order of importance. */
export const GAP_KINDS = [
  "caught",
  "threshold",
  "never-ran",
  "never-mattered",
  "rare",
  "boundary",
  "option",
] as const;

/** A place in a policy that a campaign exercised rarely or never. */
export interface SourceGap {
  readonly kind: (typeof GAP_KINDS)[number];
  readonly file: string;
  readonly line: number;
  /** The number of runs that exercised the place. */
  readonly runCount: number;
  readonly summary: string;
}

/** Adds up the tallies of each version of each file. The result does not depend on their order. */
export function mergeSourceTallies(all: readonly SourceTally[]): SourceTally[] {
  return [...groupBy(all, ({ file, digest }) => `${file} ${digest}`)]
    .sort(([a], [b]) => compareTexts(a, b))
    .map(([, same]) => same.reduce(mergeFile));
}

function mergeFile(a: SourceTally, b: SourceTally): SourceTally {
  return {
    file: a.file,
    digest: a.digest,
    outline: a.outline ?? b.outline,
    runCount: a.runCount + b.runCount,
    reached: a.reached.map((count, at) => count + (b.reached[at] ?? 0)),
    outcomes: a.outcomes.map((count, at) => count + (b.outcomes[at] ?? 0)),
    extremes: a.extremes.map((own, at) => mergeExtremes(own, b.extremes[at] ?? null)),
  };
}

export function mergeExtremes(a: Extremes | null, b: Extremes | null): Extremes | null {
  if (a === null || b === null) return a ?? b;
  return [Math.min(a[0], b[0]), Math.max(a[1], b[1]), Math.min(a[2], b[2]), Math.max(a[3], b[3])];
}
