/** Counts the request pairs, interleavings and faults that trials have tried. */
import { type FaultCount, type RaceCount, TRIAL_FAULTS } from "./trials.ts";
import { sortedNames } from "../../engine/contract/tested.ts";
import { compareTexts, groupBy, sumOf } from "../../engine/kernel/collections.ts";

export interface SkippedRequest {
  readonly request: string;
  readonly why: string;
}

/**
 * A route with a table in which it reads a row and then writes it. The race search owes it rivals that touch
 * the same row.
 */
export interface ObligationCount {
  readonly request: string;
  readonly table: string;
  /** The number of its pairs that have a verdict, and the number of all of them. */
  readonly pairs: number;
  readonly pairsInAll: number;
  /** Why it could not be raced against one of its rivals, if so. */
  readonly why?: string | undefined;
}

export interface TrialCounts {
  /**
   * The number of request pairs with at least one judged interleaving, and the number of such interleavings.
   */
  readonly pairs: number;
  readonly orders: number;
  /**
   * The number of interleavings planned for the pairs searched so far. A pair's search stops at its first
   * failure.
   */
  readonly ordersExpected: number;
  /** The total numbers of pairs and interleavings in the whole system, whether tried or not. */
  readonly pairsInAll: number;
  readonly ordersInAll: number;
  /**
   * The number of request pairs that `--changed` skipped. They are included in the seed count, but were not
   * run.
   */
  readonly unchanged?: number | undefined;
  /** For scale-out trials: the shortest time that any trial waited for background jobs. */
  readonly watchedMs?: number | undefined;
  readonly skipped?: readonly SkippedRequest[] | undefined;
  /** The data on database servers whose changes the trials cannot see. */
  readonly uncaptured?: readonly string[] | undefined;
  /**
   * The HTTP routes that read and then change a stored amount, but that never reached a limit on that amount,
   * however often they were repeated.
   */
  readonly untestedLimits?: readonly string[] | undefined;
  /** Only for races. Older reports have none. */
  readonly obligations?: readonly ObligationCount[] | undefined;
  readonly unreached?: readonly string[] | undefined;
  /**
   * `writes` has the labels of all known write requests. `searched` has those for which a trial reached a
   * verdict. Older reports have neither field.
   */
  readonly writes?: readonly string[] | undefined;
  readonly searched?: readonly string[] | undefined;
}

export interface RaceCounts extends TrialCounts {
  /** The outcomes for each request, sorted by request. Absent in older reports. */
  readonly table?: readonly RaceCount[] | undefined;
}

/**
 * The counts of the partial-failure search, in which a "pair" is a fault injection point, and an "order" is
 * one fault.
 */
export interface FaultCounts extends TrialCounts {
  /** The outcomes for each request and fault, sorted by both. */
  readonly table: readonly FaultCount[];
}

interface Counted {
  readonly seedCount: number;
  readonly races?: TrialCounts | undefined;
  readonly faults?: TrialCounts | undefined;
  readonly scaleOut?: TrialCounts | undefined;
}

/** A tally's trial counts, or undefined if its scenario is not a trial scenario. */
export const trialCountsOf = ({ races, faults, scaleOut }: Counted): TrialCounts | undefined =>
  races ?? faults ?? scaleOut;

/**
 * The obligations that the race search could not meet. Those that it has only not reached yet are not among
 * them.
 */
export const unracedIn = (counts: Pick<TrialCounts, "obligations"> | undefined): ObligationCount[] =>
  (counts?.obligations ?? []).filter(({ why }) => why !== undefined);

/** The number of a tally's seeds that actually ran, excluding those that `--changed` skipped. */
export const runCountOf = (tally: Counted): number =>
  tally.seedCount - (trialCountsOf(tally)?.unchanged ?? 0);

/** Whether `--changed` skipped all of a tally's seeds. */
export const isUnchanged = (tally: Counted): boolean => tally.seedCount > 0 && runCountOf(tally) === 0;

/**
 * Whether the tally has any result: a finished run or, for a scenario that tests pairs of requests, a pair
 * with a verdict.
 */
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
    ...(b.obligations && { obligations: mergeObligations([...(a.obligations ?? []), ...b.obligations]) }),
    table: mergeRows([...(a.table ?? []), ...(b.table ?? [])]),
  };
}

function mergeObligations(all: readonly ObligationCount[]): ObligationCount[] {
  return [...groupBy(all, ({ request, table }) => `${request}\n${table}`).values()].map((same) => ({
    ...(same.find(({ why }) => why !== undefined) ?? same[0]),
    pairs: sumOf(same, ({ pairs }) => pairs),
  }));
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
