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
   * The name of an operation that reads locally cached copies, and returns a value or null. A copy expires by
   * the monotonic clock of its machine, so it may live longer if that clock runs slow.
   */
  readonly copies?: string;
}

/**
 * No get returns a value that has certainly expired. A hit is a violation if it was called after the end of
 * the value's write plus its TTL, because the end of the write is the latest instant from which a correct
 * system can count the TTL.
 *
 * An indeterminate write ends when its client gave up, or when a busy machine began to process it if that was
 * later: a system fixes the expiry when it accepts the request, not when a replica receives the value. A
 * write that is still open at the end of the run never expires. A touch that may have applied to the value
 * extends it in the same way, from its own end. Values that no successful or indeterminate write wrote are
 * left to `linearizable`.
 *
 * Reports the first expired hit of each key.
 */
export function createNoExpiredHit({ copies }: NoExpiredHitOptions = {}): Invariant {
  return defineInvariant({
    name: "no-expired-hit",
    evidence: countingReads("afterExpiry"),
    holdsAfterDataLoss: true,
    dependsOnClocks: "indirectly",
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
          if (write === undefined || read.callUs <= usedUntilUs(write) + (run.clockErrorUs ?? 0)) continue;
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

/** Whether the value has also expired by the clock of the machine that served the read. */
function hasOutlived({ machine, callUs }: Operation, write: RegisterOperation, run: RunRecord): boolean {
  const { returnUs } = write;
  const { ownTimeUs, clockTimeUs = ownTimeUs } = run;
  return clockTimeUs(machine, returnUs, callUs) > usedUntilUs(write) - returnUs;
}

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
