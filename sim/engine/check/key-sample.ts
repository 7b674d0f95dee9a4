import type { Invariant, RunRecord } from "../contract/invariant.ts";
import { memoized } from "../kernel/collections.ts";

const sampled = new WeakMap<RunRecord, RunRecord>();

/**
 * Limits an invariant to the plan's sample of keys, if it has one. Use it only for invariants that check each
 * key separately.
 */
export function onKeySample(invariant: Invariant): Invariant {
  const { evidence } = invariant;
  return {
    ...invariant,
    ...(evidence && { evidence: (run, isWaived) => evidence(sampleOf(run), isWaived) }),
    check: (run) => invariant.check(sampleOf(run)),
  };
}

export function sampleOf(run: RunRecord): RunRecord {
  const keys = run.plan.keySample?.keys;
  return keys === undefined ? run : memoized(sampled, run, () => ofKeys(run, new Set(keys)));
}

function ofKeys(run: RunRecord, keys: ReadonlySet<string>): RunRecord {
  const isSampled = ({ key }: { readonly key: string }): boolean => keys.has(key);
  return {
    ...run,
    history: run.history.filter((each) => each.kind === "call" || isSampled(each)),
    machines: run.machines.map((each) => ({ ...each, replicas: each.replicas.filter(isSampled) })),
    settled: (run.settled ?? []).map((each) => ({
      ...each,
      replicas: each.replicas?.filter(isSampled) ?? null,
    })),
  };
}
