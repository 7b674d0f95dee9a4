import { countingCalls } from "../../engine/check/decisive-reads.ts";
import { compareByTime } from "../../engine/check/certificate.ts";
import type { Operation } from "../../engine/contract/history.ts";
import { time } from "../../engine/text/time-text.ts";
import { clockDriftPpmMax } from "../../engine/plan/clock-band.ts";
import type { Held } from "../workload/api/locks.ts";
import { defineInvariant, type Counterexample } from "../../engine/check/counterexample.ts";
import { pushTo } from "../../engine/kernel/collections.ts";

/** Clocks round. */
const TICK_US = 10;
const MILLION = 1_000_000;

/** The lock was held from the one moment to the other, at least. */
interface Holding {
  readonly operation: Operation;
  readonly token: number;
  readonly fromUs: number;
  readonly untilUs: number;
}

/**
 * Only one client holds a lock at a time, and whoever holds it later has a higher token.
 *
 * One violation for each lock: the first that a client held too early.
 */
export const exclusiveLocks = defineInvariant({
  name: "exclusive-locks",
  evidence: countingCalls("lock"),
  summary: "No two clients hold a lock at the same time, and fencing tokens increase.",
  isUnconditional: true,
  isPrefixClosed: true,
  check({ history, plan }) {
    // What a machine has measured may have taken so much longer, or shorter.
    const drift = clockDriftPpmMax(plan.faults) / MILLION;
    const byKey = new Map<string, Holding[]>();
    for (const operation of history) {
      const { f, key, result, output = null } = operation;
      if (f !== "lock" || result !== "ok" || output === null) continue;
      const { token, heldMs, agoMs } = output as unknown as Held;
      const fromUs = operation.returnUs - ((heldMs + agoMs) * 1000) / (1 + drift) + TICK_US;
      const untilUs = operation.returnUs - (agoMs * 1000) / (1 - drift) - TICK_US;
      if (fromUs > untilUs) continue;
      pushTo(byKey, key, { operation, token, fromUs, untilUs });
    }
    return [...byKey.values()].flatMap((holdings) => judge(holdings) ?? []);
  },
});

function judge(holdings: readonly Holding[]): Counterexample | null {
  const byToken = holdings.toSorted((one, other) => one.token - other.token);
  for (const [index, later] of byToken.entries()) {
    const earlier = byToken
      .slice(0, index)
      .find(({ token, untilUs }) => token === later.token || untilUs > later.fromUs);
    if (earlier === undefined) continue;
    const { operation, fromUs, token } = later;
    return {
      key: operation.key,
      summary:
        `${operation.id} held the lock with token ${token} at ${time(fromUs)}, and ${earlier.operation.id} held it ` +
        `with token ${earlier.token} until ${time(earlier.untilUs)}`,
      operations: [earlier.operation, operation].sort(compareByTime),
    };
  }
  return null;
}
