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
 * The counters that nearly every operation updates. They are merged into the node's immutable state only when
 * it is read, because each update of that state copies it.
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
    const { stats } = current;
    const next = withStats(current, {
      hits: stats.hits + this.hits,
      misses: stats.misses + this.misses,
      writes: stats.writes + this.writes,
    });
    this.hits = this.misses = this.writes = 0;
    return this.state.reset(next);
  }
}

export function countGetError(state: CacheState, kind: FailureKind): CacheState {
  const { failures, getErrors } = state.stats;
  return withStats(state, { failures: oneMore(failures, kind), getErrors: getErrors + 1 });
}

export function countWriteError(state: CacheState, kind: FailureKind): CacheState {
  const { failures, writeErrors } = state.stats;
  return withStats(state, { failures: oneMore(failures, kind), writeErrors: writeErrors + 1 });
}

export function countEvictions(state: CacheState, evicted: number): CacheState {
  return withStats(state, { evictions: state.stats.evictions + evicted });
}

export function countExpirations(state: CacheState, dropped: number): CacheState {
  return withStats(state, { expirations: state.stats.expirations + dropped });
}

/** Counts a call that was rejected before it started, for example because of an invalid argument. */
export function countRefusal(state: CacheState, kind: FailureKind): CacheState {
  return withStats(state, { failures: oneMore(state.stats.failures, kind) });
}

export function countRejectedFrame(state: CacheState, kind: RejectedFrameKind): CacheState {
  return withStats(state, { rejectedFrames: oneMore(state.stats.rejectedFrames, kind) });
}

export function countJournalError(state: CacheState): CacheState {
  return withStats(state, { journalErrors: state.stats.journalErrors + 1 });
}

export function countLoading(state: CacheState, what: keyof LoadingCounts): CacheState {
  const loading = state.stats.loading ?? NO_LOADING_COUNTS;
  return withStats(state, { loading: { ...loading, [what]: (loading[what] ?? 0) + 1 } });
}

/** Counts a failed load, both as a load error and under its failure kind. */
export function countLoadError(state: CacheState, kind: FailureKind): CacheState {
  return countLoading(countRefusal(state, kind), "loadErrors");
}

export function countStampAhead(state: CacheState): CacheState {
  return withStats(state, { stampsAhead: (state.stats.stampsAhead ?? 0) + 1 });
}

export function countDiscard(state: CacheState, discard: Discard): CacheState {
  return withStats(state, { discards: (state.stats.discards ?? 0) + 1, lastDiscard: discard });
}

/** @param problem null when the node can write again */
export function withDiskProblem(
  state: CacheState,
  problem: Pick<DiskCounts, "problem" | "error"> | null,
): CacheState {
  const { refused, failures, rewrites } = state.stats.disk ?? NO_DISK_COUNTS;
  return withStats(state, { disk: { refused, failures, rewrites, ...problem } });
}

export function countDisk(state: CacheState, what: "refused" | "failures" | "rewrites"): CacheState {
  const disk = state.stats.disk ?? NO_DISK_COUNTS;
  return withStats(state, { disk: { ...disk, [what]: disk[what] + 1 } });
}

export function countConflict(state: CacheState): CacheState {
  return withStats(state, { conflicts: (state.stats.conflicts ?? 0) + 1 });
}

export function countPolicyError(state: CacheState): CacheState {
  return withStats(state, { policyErrors: (state.stats.policyErrors ?? 0) + 1 });
}

export function countTakeover(state: CacheState): CacheState {
  const failover = state.stats.failover ?? NO_FAILOVER_COUNTS;
  return withStats(state, { failover: { ...failover, takeovers: failover.takeovers + 1 } });
}

export function countDeposed(state: CacheState, writesLost: number): CacheState {
  const failover = state.stats.failover ?? NO_FAILOVER_COUNTS;
  return withStats(state, {
    failover: { ...failover, deposed: failover.deposed + 1, writesLost: failover.writesLost + writesLost },
  });
}

function withStats(state: CacheState, changes: Partial<Statistics>): CacheState {
  const next = copyOf(state);
  next.stats = Object.assign(copyOfStatistics(state.stats), changes);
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
