/**
 * Finds the reads that give a guarantee a chance to fail: those for which some result would have violated it.
 */
import type { Operation } from "../contract/history.ts";
import type { Evidence, Invariant, IsWaived, RunRecord } from "../contract/invariant.ts";
import { memoized } from "../kernel/collections.ts";
import { byKey } from "./by-key.ts";
import { ttlUs } from "./operation-times.ts";
import { keySessions } from "./sessions/session-reads.ts";

/**
 * Successful reads, grouped by what had happened to their key before. A final read is one after the system
 * has settled.
 */
interface DecisiveReads {
  readonly hits: Operation[];
  readonly ofWrittenKey: Operation[];
  readonly afterDelete: Operation[];
  readonly afterExpiry: Operation[];
  readonly afterOwnWrite: Operation[];
  readonly afterOwnHit: Operation[];
  readonly finalAfterWrite: Operation[];
  /** Reads at the end of the run, of keys on which some client had overwritten its own write. */
  readonly finalAfterRewrite: Operation[];
  /** Reads at the end of the run, of keys on which some client had overwritten a value that it had read. */
  readonly finalAfterReadAndWrite: Operation[];
}

const readsByRun = new WeakMap<RunRecord, DecisiveReads>();

export function decisiveReads(run: RunRecord): DecisiveReads {
  return memoized(readsByRun, run, () => classifyReads(run));
}

/**
 * Builds an invariant's `evidence` function, which counts how many reads of the given class the invariant
 * checked in a run.
 */
export function countingReads(which: keyof DecisiveReads): NonNullable<Invariant["evidence"]> {
  return (run, isWaived) => countOperations(decisiveReads(run)[which], isWaived);
}

/**
 * Builds an invariant's `evidence` function, which counts how many successful calls of the named operation
 * the invariant checked in a run.
 */
export function countingCalls(name: string): NonNullable<Invariant["evidence"]> {
  const isCounted = ({ kind, f = kind, result }: Operation): boolean => f === name && result === "ok";
  return ({ history }, isWaived) => countOperations(history.filter(isCounted), isWaived);
}

export function countOperations(operations: readonly Operation[], isWaived: IsWaived): Evidence {
  let waived = 0;
  for (const operation of operations) if (isWaived(operation)) waived++;
  return { checked: operations.length - waived, waived };
}

function classifyReads({ history, plan, clockErrorUs = 0 }: RunRecord): DecisiveReads {
  const reads: DecisiveReads = {
    hits: [],
    ofWrittenKey: [],
    afterDelete: [],
    afterExpiry: [],
    afterOwnWrite: [],
    afterOwnHit: [],
    finalAfterWrite: [],
    finalAfterRewrite: [],
    finalAfterReadAndWrite: [],
  };
  const settleUs = Math.round(plan.phases.settleMs * 1000);
  const operationsOf = byKey(history);
  for (const { key, sessions } of keySessions(history)) {
    const { rewrittenUs, readAndWrittenUs } = classifyBySession(sessions, reads);
    let writtenUs = Infinity;
    let deletedUs = Infinity;
    let expiredUs = Infinity;
    for (const operation of operationsOf.get(key) ?? []) {
      const { kind, result, value, callUs, returnUs } = operation;
      if (result !== "ok") continue;
      if (kind === "set") {
        writtenUs = Math.min(writtenUs, returnUs);
        expiredUs = Math.min(expiredUs, returnUs + ttlUs(operation) + clockErrorUs);
      }
      if (kind === "delete" && callUs >= writtenUs) deletedUs = Math.min(deletedUs, returnUs);
      if (kind !== "get") continue;
      if (value !== null) reads.hits.push(operation);
      if (value !== null || callUs >= writtenUs) reads.ofWrittenKey.push(operation);
      if (callUs > deletedUs) reads.afterDelete.push(operation);
      if (callUs > expiredUs) reads.afterExpiry.push(operation);
      if (callUs < settleUs) continue;
      if (callUs > writtenUs) reads.finalAfterWrite.push(operation);
      if (callUs > rewrittenUs) reads.finalAfterRewrite.push(operation);
      if (callUs > readAndWrittenUs) reads.finalAfterReadAndWrite.push(operation);
    }
  }
  return reads;
}

/**
 * @returns when a client first overwrote its own write, and when one first overwrote a value that it had read
 */
function classifyBySession(
  sessions: readonly (readonly Operation[])[],
  reads: DecisiveReads,
): { rewrittenUs: number; readAndWrittenUs: number } {
  let rewrittenUs = Infinity;
  let readAndWrittenUs = Infinity;
  for (const session of sessions) {
    let wroteUs = Infinity;
    let hitUs = Infinity;
    for (const operation of session) {
      const { kind, result, value, callUs, returnUs } = operation;
      if (result !== "ok") continue;
      if (kind === "get") {
        if (callUs > wroteUs) reads.afterOwnWrite.push(operation);
        if (callUs > hitUs) reads.afterOwnHit.push(operation);
        if (value !== null) hitUs = Math.min(hitUs, returnUs);
      } else {
        if (callUs > wroteUs) rewrittenUs = Math.min(rewrittenUs, returnUs);
        if (callUs > hitUs) readAndWrittenUs = Math.min(readAndWrittenUs, returnUs);
        wroteUs = Math.min(wroteUs, returnUs);
      }
    }
  }
  return { rewrittenUs, readAndWrittenUs };
}
