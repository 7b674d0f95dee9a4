import { latestMembers, membersAtLast, withMembers } from "../../contract/members.ts";
import type { Plan } from "../../contract/plan.ts";
import { listed, quoted } from "../wording.ts";
import { defineInvariant } from "../counterexample.ts";

/**
 * Fixed replicas of a key are in as many zones as possible: the loss of one zone must not be the loss of a key. That is so at any
 * time, whatever has happened and whatever the key holds.
 */
export const spreadOverZones = defineInvariant({
  name: "spread-over-zones",
  evidence: ({ plan }) => ({ checked: plan.cluster.zones === undefined ? 0 : 1, waived: 0 }),
  holdsAfterDataLoss: true,
  isAtRest: true,
  isUnconditional: true,
  looksInside: true,
  summary: "The replicas of a key are in as many zones as possible.",
  check(run) {
    if (run.plan.cluster.zones === undefined) return [];
    const plan = withMembers(run.plan, latestMembers(run.machines));
    return [...new Set(run.history.map(({ key }) => key))].flatMap((key) => {
      const replicas = run.owners(key);
      if (replicas === null || isSpread(replicas, plan)) return [];
      const summary = `${quoted(key)} is on ${listed(replicas)}, which are in fewer zones than possible`;
      return {
        key,
        summary,
        notes: ["If one of these zones is lost, more copies than necessary are lost with it."],
      };
    });
  },
});

/** Zones may have no members. */
function isSpread(replicas: readonly string[], plan: Plan): boolean {
  const members = membersAtLast(plan);
  const all = Object.values(plan.cluster.zones ?? {}).filter((zone) =>
    zone.some((machine) => members.includes(machine)),
  );
  const used = all.filter((zone) => zone.some((machine) => replicas.includes(machine)));
  return used.length >= Math.min(all.length, replicas.length);
}
