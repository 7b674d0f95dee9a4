import { byKey } from "../by-key.ts";
import { countOperations } from "../decisive-reads.ts";
import type { Operation } from "../../contract/history.ts";
import type { RunRecord } from "../../contract/invariant.ts";
import { effectEndUs, expiresFromUs, expiryAllowanceUs } from "../operation-times.ts";
import { listed, placed, quoted } from "../wording.ts";
import { defineInvariant, checkKeys, type Counterexample } from "../counterexample.ts";

/**
 * When the run ends, each key is stored on all its running owners. If the policy has no fixed owners, it is
 * stored on as many running machines as the plan's replication factor. The contents of the copies are left to
 * `replicas-converge`.
 *
 * Only keys that certainly have a value are checked: no delete or expiry may have followed their last-called
 * acknowledged set.
 */
export const replicationFactor = defineInvariant({
  name: "replication-factor",
  evidence: (run, isWaived) => countOperations(survivingWrites(run), isWaived),
  isAtRest: true,
  looksInside: true,
  dependsOnClocks: "indirectly",
  summary: "When the run ends, every key that has a value has its full number of replicas.",
  check(run) {
    const holders = holdersByKey(run);
    const up = run.machines.filter(({ isUp }) => isUp).map(({ machine }) => machine);
    const allowanceUs = expiryAllowanceUs(run);
    return checkKeys(run.history, (operations, key) => {
      const write = certainWrite(operations, run.endUs, allowanceUs);
      if (write === null) return null;
      const holding = holders.get(key) ?? new Set();
      const replicas = run.owners(key)?.filter((replica) => up.includes(replica)) ?? null;
      const wanted = replicas?.length ?? Math.min(run.plan.cluster.replication, up.length);
      const present = (replicas ?? up).filter((machine) => holding.has(machine));
      return present.length < wanted ? describe(key, write, present, wanted) : null;
    });
  },
});

export function survivingWrites(run: RunRecord): Operation[] {
  const allowanceUs = expiryAllowanceUs(run);
  return [...byKey(run.history).values()].flatMap(
    (operations) => certainWrite(operations, run.endUs, allowanceUs) ?? [],
  );
}

function holdersByKey({ machines }: RunRecord): ReadonlyMap<string, ReadonlySet<string>> {
  const holders = new Map<string, Set<string>>();
  for (const { machine, isUp, replicas } of machines) {
    if (!isUp) continue;
    for (const { key, value } of replicas) {
      if (value !== null) holders.set(key, (holders.get(key) ?? new Set()).add(machine));
    }
  }
  return holders;
}

/**
 * Returns the last-called acknowledged set, or null if a delete or an expiry may have removed the value
 * since.
 */
function certainWrite(
  operations: readonly Operation[],
  endUs: number,
  allowanceUs: number,
): Operation | null {
  let last: Operation | null = null;
  for (const operation of operations) {
    const isWrite = operation.kind === "set" && operation.result === "ok";
    if (isWrite && (last === null || operation.callUs > last.callUs)) last = operation;
  }
  if (last === null) return null;
  const { callUs } = last;
  const mayBeAbsent = operations.some((operation) => {
    if (operation.kind === "get" || operation.result === "fail" || effectEndUs(operation) < callUs)
      return false;
    return operation.kind === "delete" || expiresFromUs(operation, allowanceUs) <= endUs;
  });
  return mayBeAbsent ? null : last;
}

function describe(key: string, write: Operation, present: readonly string[], wanted: number): Counterexample {
  const where = present.length === 0 ? "on no machine" : `only on ${listed(present)}`;
  return {
    summary: `${quoted(key)} is ${where} when the run ends, but should be on ${wanted}`,
    operations: [write],
    notes: [
      `The key must have a value: ${placed(write)} was acknowledged, and nothing can have removed it since.`,
    ],
  };
}
