import { countingCalls } from "../../engine/check/decisive-reads.ts";
import type { Operation } from "../../engine/contract/history.ts";
import type { Load } from "../../engine/contract/invariant.ts";
import { inTimeOrder } from "../../engine/check/certificate.ts";
import { effectEndUs, expiryAllowanceUs, ttlUs } from "../../engine/check/operation-times.ts";
import { time } from "../../engine/text/time-text.ts";
import { placed, quoted } from "../../engine/check/wording.ts";
import { defineInvariant, type Counterexample } from "../../engine/check/counterexample.ts";
import { groupBy } from "../../engine/kernel/collections.ts";

/**
 * However many clients want a missing key, a machine must run only one loader for it at a time.
 *
 * Two loads may overlap only if the second caller must not share the first load:
 *
 * - It may have seen a newer version, because a write or touch may have taken effect between the first call
 *   and the second load.
 * - The first value's TTL, which counts from the start of its loader, may have expired by then.
 * - One of the two could not read the key. To rule that out, only loads whose value was stored are checked.
 *
 * Reports the first overlapping pair for each key and machine.
 */
export const singleFlight = defineInvariant({
  name: "single-flight",
  evidence: countingCalls("getOrLoad"),
  holdsAfterDataLoss: true,
  looksInside: true,
  isPrefixClosed: true,
  // A node treats a key as absent once the grace period is over on its own clock, so the key can change
  // without a write.
  dependsOnClocks: "indirectly",
  summary: "No machine runs two loads of one key at the same time if callers could share one.",
  check(run) {
    if (run.loads.length === 0) return [];
    const operations = new Map(run.history.map((operation) => [operation.id, operation]));
    const changes = run.history.filter(mayChange);
    const places = groupBy(run.loads, ({ machine, key }) => `${machine} ${key}`);
    return [...places.values()].flatMap((loads) => {
      const pair = firstOverlap(loads, operations, changes, expiryAllowanceUs(run));
      return pair === null ? [] : [describe(loads[0].key, pair)];
    });
  },
});

/**
 * Whether the operation may have changed its key's version. API calls are excluded because they write only
 * their own keys.
 */
function mayChange({ kind, result, effect }: Operation): boolean {
  return kind !== "get" && kind !== "call" && result !== "fail" && effect !== "found";
}

interface Loaded {
  readonly load: Load;
  readonly operation: Operation;
}

/** Returns when the loaded value's TTL expires. */
function overUs({ load, operation }: Loaded): number {
  return load.fromUs + ttlUs(operation);
}

function firstOverlap(
  loads: readonly Load[],
  operations: ReadonlyMap<string, Operation>,
  changes: readonly Operation[],
  allowanceUs: number,
): readonly [Loaded, Loaded] | null {
  let before: Loaded | null = null;
  for (const load of loads) {
    const operation = operations.get(load.operation);
    // Only loads that stored their value are known to have read the key.
    if (operation?.effect !== "wrote") continue;
    if (before !== null && load.fromUs < Math.min(before.load.untilUs, overUs(before) - allowanceUs)) {
      const own: readonly [Operation, Operation] = [before.operation, operation];
      const hasChanged = changes.some(
        (change) =>
          change.key === load.key &&
          !own.includes(change) &&
          change.callUs <= load.fromUs &&
          effectEndUs(change) >= own[0].callUs,
      );
      if (!hasChanged) return [before, { load, operation }];
    }
    if (before === null || load.untilUs > before.load.untilUs) before = { load, operation };
  }
  return null;
}

function describe(key: string, pair: readonly [Loaded, Loaded]): Counterexample {
  const [{ load: first }, { load: second }] = pair;
  const operations = pair.map(({ operation }) => operation);
  return {
    key,
    summary:
      `${first.machine} called a second loader for ${quoted(key)} at ${time(second.fromUs)}, while that of ` +
      `${first.operation} was under way from ${time(first.fromUs)} to ${time(first.untilUs)}`,
    operations: inTimeOrder(operations),
    notes: [
      `${operations.map(placed).join(" and ")} called them.`,
      "No write of the key can have taken effect in between, so both callers could have shared one load.",
    ],
  };
}
