import { countingCalls } from "../../engine/check/decisive-reads.ts";
import { compareByTime } from "../../engine/check/certificate.ts";
import { effectEndUs } from "../../engine/check/operation-times.ts";
import type { Operation } from "../../engine/contract/history.ts";
import type { Invariant, RunRecord } from "../../engine/contract/invariant.ts";
import { time } from "../../engine/text/time-text.ts";
import { NEAR_STALE_MS, OUTSIDE_STALE_CALM_MS, OUTSIDE_STALE_MS } from "../adapter/cache-settings.ts";
import { storeEventsOf } from "../specification/store-events.ts";
import { isCalm } from "../adapter/uses.ts";
import { defineInvariant, type Counterexample } from "../../engine/check/counterexample.ts";
import { hasReplaced } from "./quiet-operations.ts";

/** The allowance for slow clocks, which may lose up to a fifth of real time. */
const SLOW = 1.25;
/** The tolerance for clock rounding. */
const TICK_US = 10;

interface Copies {
  readonly name: string;
  readonly summary: string;
  /** The name of the operation that reads these copies. */
  readonly f: string;
  /** How long a copy may be served after its value has been replaced. */
  readonly staleMs: number;
  /** The staleness limit in a run without faults. */
  readonly calmStaleMs: number;
  /** Whether the limit is measured on the reading machine's clock. */
  readonly isOwnTime: boolean;
}

/**
 * Whether the read starts more than the staleness limit after `fromUs`, and so must reflect changes made by
 * then.
 */
type Knows = (fromUs: number) => boolean;

/**
 * Creates an invariant for copies with bounded staleness. A read must return a value that was written, and
 * that no later write or delete replaced more than the limit before the read. It may miss only if the value
 * may be gone, which eviction always allows. A near copy must never be older than what its machine has
 * written or seen.
 *
 * Reports the first wrong read of each key.
 */
function boundedCopies(given: Copies): Invariant {
  return defineInvariant({
    name: given.name,
    evidence: (run, isWaived) =>
      countingCalls(given.f)(run, (read) => isWaived(read) || isExcused(read, run)),
    summary: given.summary,
    isUnconditional: true,
    isPrefixClosed: true,
    check(run) {
      const { history, plan } = run;
      const copies = isCalm(plan) ? { ...given, staleMs: given.calmStaleMs } : given;
      const wrong = new Map<string, Counterexample>();
      const reads = history.filter(
        (read) => read.f === copies.f && read.result === "ok" && !isExcused(read, run),
      );
      for (const read of reads) {
        if (wrong.has(read.key)) continue;
        const sameKey = history.filter((each) => each.key === read.key);
        const others = sameKey.filter(({ kind }) => kind !== "call");
        const hasMet = (write: Operation): boolean => copies.isOwnTime && hasMetBefore(write, read, sameKey);
        const violation = judge(read, others, copies, knowledgeOf(read, copies, run), hasMet);
        if (violation !== null) wrong.set(read.key, violation);
      }
      return [...wrong.values()];
    },
  });
}

export const nearCopies: Invariant = boundedCopies({
  name: "near-copies",
  summary: "A near copy is served only for a limited time after its value has been replaced.",
  f: "near",
  staleMs: NEAR_STALE_MS,
  calmStaleMs: NEAR_STALE_MS,
  isOwnTime: true,
});

export const outsideCopies: Invariant = boundedCopies({
  name: "outside-copies",
  summary: "A subscriber to changes gets an invalidation in time when a value that it caches is replaced.",
  f: "outside",
  staleMs: OUTSIDE_STALE_MS,
  calmStaleMs: OUTSIDE_STALE_CALM_MS,
  isOwnTime: false,
});

/** Whether the read is exempt: a failover may bring back an older value, and an eviction explains a miss. */
function isExcused({ key, returnUs, output = null }: Operation, run: RunRecord): boolean {
  const { excuses = [] } = run;
  return (
    excuses.some(({ atUs }) => atUs <= returnUs) ||
    (output === null && storeEventsOf(run).evictionAfter(key, 0) <= returnUs)
  );
}

function knowledgeOf(
  { callUs, machine }: Operation,
  { staleMs, isOwnTime }: Copies,
  { ownTimeUs, clockTimeUs = ownTimeUs }: RunRecord,
): Knows {
  const staleUs = staleMs * 1000;
  if (!isOwnTime) return (fromUs) => fromUs + staleUs * SLOW < callUs;
  return (fromUs) => fromUs < callUs && clockTimeUs(machine, fromUs, callUs) > staleUs + TICK_US;
}

function judge(
  read: Operation,
  others: readonly Operation[],
  copies: Copies,
  knows: Knows,
  hasMet: (write: Operation) => boolean,
): Counterexample | null {
  const { key, output = null, callUs } = read;
  if (output === null) {
    const missed = others.find((other) => isThereSince(other, knows, read, others));
    if (missed === undefined) return null;
    const what = `nothing of "${key}", which had been there for ${time(callUs - missed.returnUs)}`;
    return violationOf(read, [missed], copies, what);
  }
  const write = others.find(({ kind, value }) => kind !== "get" && value === output);
  if (write === undefined)
    return violationOf(read, [], copies, `${JSON.stringify(output)}, which nobody wrote`);
  // An unacknowledged write may take effect at any later time.
  const writtenUs = effectEndUs(write);
  const next = others.find(
    (other) => hasReplaced(other) && other.callUs > writtenUs && (knows(other.returnUs) || hasMet(other)),
  );
  if (next === undefined) return null;
  const sinceUs = callUs - next.returnUs;
  const what = `a value of "${key}" that had been replaced for ${time(sinceUs)}`;
  return violationOf(read, [write, next], copies, what);
}

/**
 * Whether the reading machine knew of this write before the read: it made the write, or returned its value
 * once it was acknowledged.
 */
function hasMetBefore(write: Operation, read: Operation, sameKey: readonly Operation[]): boolean {
  if (write.returnUs >= read.callUs) return false;
  if (write.machine === read.machine) return true;
  return sameKey.some(
    ({ kind, f, machine, result, value, output, returnUs }) =>
      machine === read.machine &&
      result === "ok" &&
      write.value !== null &&
      (kind === "get" ? value : f === read.f && output) === write.value &&
      write.returnUs <= returnUs &&
      returnUs < read.callUs,
  );
}

/**
 * Whether the read must find a value: the write was acknowledged longer ago than the staleness limit, and no
 * delete or TTL can have removed the key since.
 */
function isThereSince(
  write: Operation,
  knows: Knows,
  read: Operation,
  others: readonly Operation[],
): boolean {
  if (!hasReplaced(write) || write.kind === "delete" || !knows(write.returnUs)) return false;
  return !others.some(
    ({ kind, ttlMs, result, callUs, returnUs }) =>
      (kind === "delete" || ttlMs !== null) &&
      result !== "fail" &&
      callUs <= read.returnUs &&
      (result !== "ok" || returnUs >= write.callUs),
  );
}

function violationOf(
  read: Operation,
  others: readonly Operation[],
  { staleMs }: Copies,
  what: string,
): Counterexample {
  return {
    key: read.key,
    summary: `${read.id} read ${what}`,
    operations: [...others, read].sort(compareByTime),
    notes: [`The limit is ${staleMs} ms.`],
  };
}
