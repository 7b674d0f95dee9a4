/**
 * The lock specification: there is one holder at a time, each holder gets a higher fencing token, and a free
 * lock is granted. The tokens determine the order of the holders, so these rules need no search.
 */
import { inTimeOrder } from "../../engine/check/certificate.ts";
import type { Counterexample } from "../../engine/check/counterexample.ts";
import { runningBest } from "../../engine/check/register/running-best.ts";
import { placed } from "../../engine/check/wording.ts";
import type { Operation } from "../../engine/contract/history.ts";
import type { LockCommand } from "../../engine/contract/key-command.ts";
import { time } from "../../engine/text/time-text.ts";

/** An interval during which a client relied on holding the lock. */
export interface Holding {
  readonly operation: Operation;
  readonly token: number;
  readonly fromUs: number;
  readonly untilUs: number;
}

export function findSecondHolder(holdings: readonly Holding[]): Counterexample | null {
  const byToken = holdings.toSorted((one, other) => one.token - other.token);
  for (const [index, { operation, fromUs, token }] of byToken.entries()) {
    const earlier = byToken.slice(0, index).find((each) => each.token === token || each.untilUs > fromUs);
    if (earlier === undefined) continue;
    return {
      key: operation.key,
      summary:
        `${operation.id} held the lock with token ${token} at ${time(fromUs)}, and ${earlier.operation.id} held it ` +
        `with token ${earlier.token} until ${time(earlier.untilUs)}`,
      operations: inTimeOrder([earlier.operation, operation]),
    };
  }
  return null;
}

export type LockCall = LockCommand & { readonly operation: Operation };

/**
 * Finds a call that was denied a free lock. A lock counts as held until its release is acknowledged, since
 * only a caller that has waited out its TTL may take it over.
 */
export function findNeedlessDenial(calls: readonly LockCall[]): Counterexample | null {
  // A slow call may have acquired the lock and lost it again before returning.
  const mayHaveTaken = ({ token, ttlMs, operation: { result, callUs, returnUs } }: LockCall): boolean =>
    token !== undefined || result === "indeterminate" || returnUs - callUs > (ttlMs * 1000) / 2;
  const freedUs = ({ releasedUs = Infinity }: LockCall): number => releasedUs;
  const lastFreed = runningBest(calls.filter(mayHaveTaken), ({ operation }) => operation.callUs, freedUs);
  for (const { operation, token } of calls) {
    if (operation.result !== "ok" || token !== undefined) continue;
    const holder = lastFreed.upTo(operation.returnUs);
    if (holder !== null && freedUs(holder) >= operation.callUs) continue;
    const reason =
      holder === null
        ? "nobody had taken it"
        : `${holder.operation.id} had released it at ${time(freedUs(holder))}`;
    return {
      key: operation.key,
      summary: `${placed(operation)} did not get the lock, although ${reason}`,
      operations: holder === null ? [operation] : [holder.operation, operation],
    };
  }
  return null;
}
