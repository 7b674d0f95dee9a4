import { countingReads } from "../decisive-reads.ts";
import type { Operation } from "../../contract/history.ts";
import type { Invariant, RunRecord } from "../../contract/invariant.ts";
import { compareByTime, inTimeOrder } from "../certificate.ts";
import { ttlUs } from "../operation-times.ts";
import type { RegisterOperation } from "../register/register-operation.ts";
import { usedUntilUs } from "../register/touches.ts";
import { time } from "../../text/time-text.ts";
import { placed, quoted } from "../wording.ts";
import { defineInvariant, checkKeys, type Counterexample } from "../counterexample.ts";

export interface NoExpiredHitOptions {
  /**
   * The name of the operation that reads copies, and returns a value or null. Copies expire by the monotonic clock of
   * the machine that has them, so they may live longer if that one runs slow.
   */
  readonly copies?: string;
}

/**
 * No get returns a value that has certainly expired: wrong is a hit that is called after the end of the value's
 * write + its ttl. The write's end is the latest moment from which an honest system can count.
 *
 * Of an indeterminate write that is the moment at which its client gave up, since a system fixes the expiry
 * when it takes the request, not when a copy arrives somewhere; or the moment at which a busy machine took the
 * request after all, if that was later. A write still open when the run ended never expires. A touch that may have
 * touched the value counts likewise, from its own end. A value that was never written, or only by a failed write, is the
 * business of `linearizable`.
 *
 * At most one violation a key: the first hit of all.
 */
export function createNoExpiredHit({ copies }: NoExpiredHitOptions = {}): Invariant {
  return defineInvariant({
    name: "no-expired-hit",
    evidence: countingReads("afterExpiry"),
    holdsAfterDataLoss: true,
    dependsOnClocks: true,
    isPrefixClosed: true,
    summary: "No get returns a value after its time to live has certainly passed.",
    check(run) {
      const copiesRead = copies === undefined ? [] : run.history.filter(({ f }) => f === copies).map(asGet);
      return checkKeys(run.history, (operations, key) => {
        const writes = limitedWrites(operations);
        if (writes.size === 0) return null;
        let first: { write: RegisterOperation; read: Operation } | null = null;
        for (const read of [...operations, ...copiesRead.filter((copy) => copy.key === key)]) {
          if (read.kind !== "get" || read.result !== "ok" || read.value === null) continue;
          const write = writes.get(read.value);
          if (write === undefined || read.callUs <= usedUntilUs(write)) continue;
          if (read.f === copies && copies !== undefined && !hasOutlived(read, write, run)) continue;
          if (first === null || compareByTime(read, first.read) < 0) first = { write, read };
        }
        return first && describe(key, first.write, first.read);
      });
    },
  });
}

export const noExpiredHit: Invariant = createNoExpiredHit();

function asGet(read: Operation): Operation {
  return { ...read, kind: "get", value: typeof read.output === "string" ? read.output : null };
}

/** Whether the value's time is over by the clock of the machine that read it, too. */
function hasOutlived({ machine, callUs }: Operation, write: RegisterOperation, run: RunRecord): boolean {
  const { returnUs } = write;
  const { ownTimeUs, clockTimeUs = ownTimeUs } = run;
  return clockTimeUs(machine, returnUs, callUs) > usedUntilUs(write) - returnUs;
}

/** The writes that may have happened and whose values expire, by value. */
function limitedWrites(operations: readonly RegisterOperation[]): Map<string, RegisterOperation> {
  const writes = new Map<string, RegisterOperation>();
  for (const operation of operations) {
    const { kind, result, value, ttlMs } = operation;
    if (kind === "set" && result !== "fail" && value !== null && ttlMs !== null) writes.set(value, operation);
  }
  return writes;
}

function describe(key: string, write: RegisterOperation, read: Operation): Counterexample {
  const expiredUs = usedUntilUs(write);
  return {
    summary:
      `${placed(read)} found ${quoted(read.value ?? "")} in ${quoted(key)}, which had expired by ` +
      `${time(expiredUs)}, ${time(read.callUs - expiredUs)} before`,
    operations: inTimeOrder([write, ...(write.touches ?? []).map(({ operation }) => operation), read]),
    notes: [
      `The value was written by ${placed(write)} with a TTL of ${time(ttlUs(write))}.`,
      ...((write.takenUs ?? 0) > write.returnUs
        ? [
            `${write.machine} began to process that request at ${time(write.takenUs ?? 0)}, when its client had given up.`,
          ]
        : []),
    ],
  };
}
