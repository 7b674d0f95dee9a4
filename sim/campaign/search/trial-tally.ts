/** What the scenarios of trials have tried. */
import { type FaultCount, type RaceCount, TRIAL_FAULTS } from "../trials/trials.ts";
import type { SkippedRequest } from "../trials/trial-catalog.ts";
import { sortedNames } from "../../engine/contract/tested.ts";
import { compareTexts, groupBy, sumOf } from "../../engine/kernel/collections.ts";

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

function mergeCounts(a: TrialCounts, b: TrialCounts): TrialCounts {
  return {
    ...a,
    pairs: a.pairs + b.pairs,
    orders: a.orders + b.orders,
    ordersExpected: a.ordersExpected + b.ordersExpected,
    ...(b.searched !== undefined && { searched: sortedNames([...(a.searched ?? []), ...b.searched]) }),
    ...(b.watchedMs !== undefined && { watchedMs: Math.min(a.watchedMs ?? Infinity, b.watchedMs) }),
    ...(b.unchanged !== undefined && { unchanged: (a.unchanged ?? 0) + b.unchanged }),
  };
}

export function mergeRaces(a: RaceCounts | undefined, b: RaceCounts | undefined): RaceCounts | undefined {
  if (a === undefined || b === undefined) return a ?? b;
  return { ...mergeCounts(a, b), table: mergeRaceCounts([...(a.table ?? []), ...(b.table ?? [])]) };
}

export function mergeRaceCounts(counts: readonly RaceCount[]): RaceCount[] {
  return [...groupBy(counts, ({ request }) => request)]
    .sort(([a], [b]) => compareTexts(a, b))
    .map(([request, own]) => ({
      request,
      held: sumOf(own, ({ held }) => held),
      warned: sumOf(own, ({ warned }) => warned),
      failed: sumOf(own, ({ failed }) => failed),
      untested: sumOf(own, ({ untested }) => untested),
    }));
}

export function mergeFaults(a: FaultCounts | undefined, b: FaultCounts | undefined): FaultCounts | undefined {
  if (a === undefined || b === undefined) return a ?? b;
  return { ...mergeCounts(a, b), table: mergeFaultCounts([...a.table, ...b.table]) };
}

export function mergeFaultCounts(counts: readonly FaultCount[]): FaultCount[] {
  const sums = new Map<string, FaultCount>();
  for (const { request, fault, held, warned, failed } of counts) {
    const cell = `${request}\n${TRIAL_FAULTS.indexOf(fault)}`;
    const sum = sums.get(cell) ?? { held: 0, warned: 0, failed: 0 };
    sums.set(cell, {
      request,
      fault,
      held: sum.held + held,
      warned: sum.warned + warned,
      failed: sum.failed + failed,
    });
  }
  return [...sums].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, sum]) => sum);
}
