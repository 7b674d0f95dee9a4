/** What the scenarios of trials have tried. */
import { type FaultCount, type RaceCount, TRIAL_FAULTS } from "./trials.ts";
import { sortedNames } from "../../engine/contract/tested.ts";
import { compareTexts, groupBy, sumOf } from "../../engine/kernel/collections.ts";

/** A request that is in no trial. */
export interface SkippedRequest {
  readonly request: string;
  readonly why: string;
}

export interface TrialCounts {
  /** The pairs of which at least one overlapping order was judged, and these orders. */
  readonly pairs: number;
  readonly orders: number;
  /** The orders that were expected of the pairs that have had their turn. A pair ends at its first failure. */
  readonly ordersExpected: number;
  /** Of the whole system. */
  readonly pairsInAll: number;
  readonly ordersInAll: number;
  /** The pairs that `--changed` has skipped. They count as seeds, but have not run. */
  readonly unchanged?: number | undefined;
  /** Of scale-out: the shortest wait for jobs. */
  readonly watchedMs?: number | undefined;
  readonly skipped?: readonly SkippedRequest[] | undefined;
  /** The data on database servers whose changes the trials cannot see. */
  readonly uncaptured?: readonly string[] | undefined;
  /** The routes that read and move a stored amount, and whose repeats never reached a limit. */
  readonly untestedLimits?: readonly string[] | undefined;
  readonly unreached?: readonly string[] | undefined;
  /** The labels of all known writes, and of the writes in a judged trial. Earlier reports have neither. */
  readonly writes?: readonly string[] | undefined;
  readonly searched?: readonly string[] | undefined;
}

export interface RaceCounts extends TrialCounts {
  /** Sorted by request. Earlier reports do not have it. */
  readonly table?: readonly RaceCount[] | undefined;
}

/** A pair is a place for faults, and an order is one fault. */
export interface FaultCounts extends TrialCounts {
  /** Sorted by request and fault. */
  readonly table: readonly FaultCount[];
}

interface Counted {
  readonly seedCount: number;
  readonly races?: TrialCounts | undefined;
  readonly faults?: TrialCounts | undefined;
  readonly scaleOut?: TrialCounts | undefined;
}

/** Undefined for a scenario with a file. */
export const trialCountsOf = ({ races, faults, scaleOut }: Counted): TrialCounts | undefined =>
  races ?? faults ?? scaleOut;

/** The seeds of a tally that have run. */
export const runCountOf = (tally: Counted): number =>
  tally.seedCount - (trialCountsOf(tally)?.unchanged ?? 0);

/** Whether `--changed` has skipped all of them. */
export const isUnchanged = (tally: Counted): boolean => tally.seedCount > 0 && runCountOf(tally) === 0;

/** Whether a run has ended, or the trials of a pair have been judged. */
export const hasResult = (tally: Counted): boolean => (trialCountsOf(tally)?.pairs ?? tally.seedCount) > 0;

export function mergeCounts<T extends RaceCounts | FaultCounts>(a?: T, b?: T): T | undefined {
  if (a === undefined || b === undefined) return a ?? b;
  return {
    ...a,
    pairs: a.pairs + b.pairs,
    orders: a.orders + b.orders,
    ordersExpected: a.ordersExpected + b.ordersExpected,
    ...(b.searched !== undefined && { searched: sortedNames([...(a.searched ?? []), ...b.searched]) }),
    ...(b.watchedMs !== undefined && { watchedMs: Math.min(a.watchedMs ?? Infinity, b.watchedMs) }),
    ...(b.unchanged !== undefined && { unchanged: (a.unchanged ?? 0) + b.unchanged }),
    table: mergeRows([...(a.table ?? []), ...(b.table ?? [])]),
  };
}

/** Sums the rows with the same request and fault, and sorts them. */
export function mergeRows<Row extends RaceCount | FaultCount>(rows: readonly Row[]): Row[] {
  const keyOf = (row: RaceCount | FaultCount): string =>
    "fault" in row ? `${row.request}\n${TRIAL_FAULTS.indexOf(row.fault)}` : row.request;
  const groups = [...groupBy(rows, keyOf)].sort(([a], [b]) => compareTexts(a, b));
  return groups.map(([, same]) => {
    const { request, fault }: Partial<FaultCount> = same[0];
    const sum = (column: Exclude<keyof RaceCount, "request">): number =>
      sumOf(same, (row: Partial<RaceCount>) => row[column] ?? 0);
    const sums = { held: sum("held"), warned: sum("warned"), failed: sum("failed") };
    return (fault ? { request, fault, ...sums } : { request, ...sums, untested: sum("untested") }) as Row;
  });
}
