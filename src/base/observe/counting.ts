/** Functions that update the statistics. Each returns a new state, for use with `Atom.swap`. */
import type { Atom } from "@phyxius/atom";
import { CacheError, type CacheErrorCode } from "../errors.ts";
import { type CacheState, copyOf } from "../state.ts";
import {
  copyOfStatistics,
  type Discard,
  type DiskCounts,
  type LoadingCounts,
  NO_DISK_COUNTS,
  NO_FAILOVER_COUNTS,
  NO_LOADING_COUNTS,
  type RejectedFrameKind,
  type Statistics,
} from "./statistics.ts";

export type FailureKind = CacheErrorCode | "unexpected";

/**
 * The counters that nearly every operation updates. They are merged into the node's immutable state only when it is read, because
 * each update of that state copies it.
 */
export class FrequentCounts {
  hits = 0;
  misses = 0;
  writes = 0;
  private readonly state: Atom<CacheState>;

  constructor(state: Atom<CacheState>) {
    this.state = state;
  }

  /** Merges the pending counts into the state, and returns it. */
  deref(): CacheState {
    const current = this.state.deref();
    if (this.hits + this.misses + this.writes === 0) return current;
    const stats = copyOfStatistics(current.stats);
    stats.hits += this.hits;
    stats.misses += this.misses;
    stats.writes += this.writes;
    this.hits = this.misses = this.writes = 0;
    return this.state.reset(withStats(current, stats));
  }
}

export function countGetError(state: CacheState, kind: FailureKind): CacheState {
  const stats = copyOfStatistics(state.stats);
  stats.failures = oneMore(stats.failures, kind);
  stats.getErrors++;
  return withStats(state, stats);
}

export function countWriteError(state: CacheState, kind: FailureKind): CacheState {
  const stats = copyOfStatistics(state.stats);
  stats.failures = oneMore(stats.failures, kind);
  stats.writeErrors++;
  return withStats(state, stats);
}

export function countEvictions(state: CacheState, evicted: number): CacheState {
  const stats = copyOfStatistics(state.stats);
  stats.evictions += evicted;
  return withStats(state, stats);
}

export function countExpirations(state: CacheState, dropped: number): CacheState {
  const stats = copyOfStatistics(state.stats);
  stats.expirations += dropped;
  return withStats(state, stats);
}

/** Counts a call that was rejected before it started, for example because of an invalid argument. */
export function countRefusal(state: CacheState, kind: FailureKind): CacheState {
  const stats = copyOfStatistics(state.stats);
  stats.failures = oneMore(stats.failures, kind);
  return withStats(state, stats);
}

export function countRejectedFrame(state: CacheState, kind: RejectedFrameKind): CacheState {
  const stats = copyOfStatistics(state.stats);
  stats.rejectedFrames = oneMore(stats.rejectedFrames, kind);
  return withStats(state, stats);
}

export function countJournalError(state: CacheState): CacheState {
  const stats = copyOfStatistics(state.stats);
  stats.journalErrors++;
  return withStats(state, stats);
}

export function countLoading(state: CacheState, what: keyof LoadingCounts): CacheState {
  const stats = copyOfStatistics(state.stats);
  const loading = stats.loading ?? NO_LOADING_COUNTS;
  stats.loading = { ...loading, [what]: (loading[what] ?? 0) + 1 };
  return withStats(state, stats);
}

/** Counts a failed load, both as a load error and under its failure kind. */
export function countLoadError(state: CacheState, kind: FailureKind): CacheState {
  return countLoading(countRefusal(state, kind), "loadErrors");
}

export function countStampAhead(state: CacheState): CacheState {
  const stats = copyOfStatistics(state.stats);
  stats.stampsAhead = (stats.stampsAhead ?? 0) + 1;
  return withStats(state, stats);
}

export function countDiscard(state: CacheState, discard: Discard): CacheState {
  const stats = copyOfStatistics(state.stats);
  stats.discards = (stats.discards ?? 0) + 1;
  stats.lastDiscard = discard;
  return withStats(state, stats);
}

/** @param problem null when the node can write again */
export function withDiskProblem(
  state: CacheState,
  problem: Pick<DiskCounts, "problem" | "error"> | null,
): CacheState {
  const stats = copyOfStatistics(state.stats);
  const { refused, failures, rewrites } = stats.disk ?? NO_DISK_COUNTS;
  stats.disk = { refused, failures, rewrites, ...problem };
  return withStats(state, stats);
}

export function countDisk(state: CacheState, what: "refused" | "failures" | "rewrites"): CacheState {
  const stats = copyOfStatistics(state.stats);
  const disk = stats.disk ?? NO_DISK_COUNTS;
  stats.disk = { ...disk, [what]: disk[what] + 1 };
  return withStats(state, stats);
}

export function countConflict(state: CacheState): CacheState {
  const stats = copyOfStatistics(state.stats);
  stats.conflicts = (stats.conflicts ?? 0) + 1;
  return withStats(state, stats);
}

export function countPolicyError(state: CacheState): CacheState {
  const stats = copyOfStatistics(state.stats);
  stats.policyErrors = (stats.policyErrors ?? 0) + 1;
  return withStats(state, stats);
}

export function countTakeover(state: CacheState): CacheState {
  const stats = copyOfStatistics(state.stats);
  const failover = stats.failover ?? NO_FAILOVER_COUNTS;
  stats.failover = { ...failover, takeovers: failover.takeovers + 1 };
  return withStats(state, stats);
}

export function countDeposed(state: CacheState, writesLost: number): CacheState {
  const stats = copyOfStatistics(state.stats);
  const failover = stats.failover ?? NO_FAILOVER_COUNTS;
  stats.failover = {
    ...failover,
    deposed: failover.deposed + 1,
    writesLost: failover.writesLost + writesLost,
  };
  return withStats(state, stats);
}

function withStats(state: CacheState, stats: Statistics): CacheState {
  const next = copyOf(state);
  next.stats = stats;
  return next;
}

function oneMore<Kind extends string>(
  counts: Readonly<Partial<Record<Kind, number>>>,
  kind: Kind,
): Readonly<Partial<Record<Kind, number>>> {
  return { ...counts, [kind]: (counts[kind] ?? 0) + 1 };
}

export function failureKind(error: unknown): FailureKind {
  return error instanceof CacheError ? error.code : "unexpected";
}
