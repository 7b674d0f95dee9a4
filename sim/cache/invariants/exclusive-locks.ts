import { defineInvariant } from "../../engine/check/counterexample.ts";
import { countingCalls } from "../../engine/check/decisive-reads.ts";
import type { Operation } from "../../engine/contract/history.ts";
import type { RunRecord } from "../../engine/contract/invariant.ts";
import { groupBy } from "../../engine/kernel/collections.ts";
import { clockBandMs, clockDriftPpmMax } from "../../engine/plan/clock-band.ts";
import {
  findNeedlessDenial,
  findSecondHolder,
  type Holding,
  type LockCall,
} from "../specification/lock-rules.ts";
import type { LockReport } from "../workload/api/locks.ts";

/** The tolerance for clock rounding. */
const TICK_US = 10;
const MILLION = 1_000_000;
/** The largest clock skew that locks tolerate. A lock's record expires an hour after its last renewal. */
const SKEW_MS_MAX = 1_800_000;

/** Checks the rules in `lock-rules.ts`, and reports at most one violation per lock. */
export const exclusiveLocks = defineInvariant({
  name: "exclusive-locks",
  summary: "No two clients hold a lock at the same time, and fencing tokens increase.",
  isUnconditional: true,
  isPrefixClosed: true,
  evidence: countingCalls("lock"),
  exemptOperations(run) {
    const calls = run.history.filter(({ f, commands }) => f === "lock" && commands !== undefined);
    return calls.length > 0 && breaksLeases(run) ? calls : [];
  },
  check: (run) =>
    [...groupBy(run.history, ({ f, key }) => (f === "lock" ? key : null)).values()].flatMap((operations) => {
      const calls = operations.flatMap((operation) =>
        (operation.commands ?? []).flatMap((command) =>
          command.type === "lock" ? { ...command, operation } : [],
        ),
      );
      if (calls.length === 0) return findSecondHolder(reportedHoldings(operations, run)) ?? [];
      if (breaksLeases(run)) return [];
      return (
        findSecondHolder(calls.flatMap((call) => observedHolding(call, run))) ??
        findNeedlessDenial(calls) ??
        []
      );
    }),
});

/** Whether clock drift or skew exceeds what leases tolerate, which a script can cause. */
function breaksLeases({ plan: { faults, clockDriftPpm = 0 } }: RunRecord): boolean {
  return clockDriftPpmMax(faults) > clockDriftPpm || clockBandMs(faults) > SKEW_MS_MAX;
}

/**
 * Derives holding intervals from the durations that a plan's clients measured, narrowed to allow for clock
 * drift.
 */
function reportedHoldings(operations: readonly Operation[], { plan }: RunRecord): Holding[] {
  const drift = clockDriftPpmMax(plan.faults) / MILLION;
  return operations.flatMap((operation) => {
    const { result, returnUs, output = null } = operation;
    if (result !== "ok" || output === null) return [];
    const { token, heldMs, agoMs } = output as unknown as LockReport;
    const fromUs = returnUs - ((heldMs + agoMs) * 1000) / (1 + drift) + TICK_US;
    const untilUs = returnUs - (agoMs * 1000) / (1 - drift) - TICK_US;
    return fromUs > untilUs ? [] : { operation, token, fromUs, untilUs };
  });
}

/**
 * A script holds a lock until its signal aborts or its node crashes. Time spent paused is excluded, since a
 * pause delays the signal.
 */
function observedHolding({ operation, token, endedUs }: LockCall, run: RunRecord): Holding[] {
  const { machine, result, returnUs: fromUs } = operation;
  if (result !== "ok" || token === undefined) return [];
  // If a node pauses between acquiring a lock and responding, the lock may already be lost when the script
  // receives it. The script then never held it.
  if (endedUs !== undefined && endedUs <= fromUs) return [];
  const crashesUs = [...run.crashedAtUs].flatMap(([name, us]) =>
    name.startsWith(`${machine}@`) && us >= fromUs ? us : [],
  );
  const endUs = Math.min(endedUs ?? run.endUs, ...crashesUs);
  return [
    { operation, token, fromUs, untilUs: Math.min(endUs, fromUs + run.ownTimeUs(machine, fromUs, endUs)) },
  ];
}
