import type { Plan } from "../contract/plan.ts";
import { faultKind } from "../world/faults/index.ts";
import { movesMachines } from "../contract/members.ts";
import { without } from "../kernel/collections.ts";
import type { Attempts } from "./attempts.ts";
import { minimize } from "./minimize.ts";

export type Edit = (plan: Plan) => Plan;

/** Makes the network and the disks as simple as possible. It first tries to simplify everything together. */
export async function simplifyWorld(attempts: Attempts): Promise<void> {
  if (await attempts.attempt(plainerWorlds.reduce((plan, edit) => edit(plan), attempts.plan))) return;
  for (const edit of plainerWorlds) await attempts.attempt(edit(attempts.plan));
}

const inMemory: Edit = (plan) => withoutInCluster(usualDisk(plan), "durability");

/** A sync of the disk then takes 1 ms, and its capacity has no limit. */
const usualDisk: Edit = (plan) => without(plan, "disk");

/** Not possible if a fault affects connections, or if machines are started and ended rather than their members changed. */
const byMessages: Edit = (plan) => {
  if (movesMachines(plan)) return plan;
  if (plan.faults.some(({ kind }) => faultKind(kind)?.needsConnections === true)) return plan;
  return withoutInCluster(plan, "transport", "discovery");
};

const knowingAll: Edit = (plan) => {
  if (movesMachines(plan)) return plan;
  if (plan.faults.some(({ kind }) => faultKind(kind)?.needsDiscovery === true)) return plan;
  return withoutInCluster(plan, "discovery");
};

/** All operations have at least the usual time. Less time for a final check would make a slow recovery a failure. */
const patient: Edit = (plan) => {
  const operations = plan.operations.map((given) => {
    const { deadlineMs = 0, ...operation } = given;
    return deadlineMs > plan.deadlineMs ? given : operation;
  });
  return { ...plan, operations };
};

/** Clients call the system directly. */
const withoutServer: Edit = (plan) => without(plan, "protocol");

const noZones: Edit = (plan) => withoutInNetwork(withoutInCluster(plan, "zones"), "crossZone");

const sameBetweenZones: Edit = (plan) => withoutInNetwork(plan, "crossZone");

const sameOnAllLinks: Edit = (plan) => withoutInNetwork(plan, "links");

const boundless: Edit = (plan) => withoutInNetwork(plan, "bytesPerSecond", "queueBytes");

const faithful: Edit = (plan) => {
  const { corrupt: _, ...network } = plan.network;
  return { ...plan, network: { ...network, loss: 0, duplicate: 0, reorder: 0 } };
};

const constantLatency: Edit = (plan) => ({
  ...plan,
  network: { ...plan.network, latency: { kind: "constant", ms: 1 } },
});

export const plainerWorlds: readonly Edit[] = [
  inMemory,
  usualDisk,
  byMessages,
  knowingAll,
  withoutServer,
  patient,
  noZones,
  sameBetweenZones,
  sameOnAllLinks,
  boundless,
  faithful,
  constantLatency,
];

function withoutInCluster(
  plan: Plan,
  ...fields: ("durability" | "transport" | "discovery" | "zones")[]
): Plan {
  return { ...plan, cluster: without(plan.cluster, ...fields) };
}

function withoutInNetwork(
  plan: Plan,
  ...fields: ("crossZone" | "links" | "bytesPerSecond" | "queueBytes")[]
): Plan {
  return { ...plan, network: without(plan.network, ...fields) };
}

export const SETTINGS = ["timing", "thresholds"] as const;

/** Gives the system its usual intervals, thresholds and sizes, as far as the failure does not need others. */
export async function usualSettings(attempts: Attempts): Promise<void> {
  for (const group of SETTINGS) {
    await minimize(Object.entries(attempts.plan[group] ?? {}), (kept) =>
      attempts.attempt(withSettings(attempts.plan, group, kept)),
    );
  }
}

export function withSettings(
  plan: Plan,
  group: (typeof SETTINGS)[number],
  kept: readonly (readonly [string, number])[],
): Plan {
  const { [group]: _, ...others } = plan;
  return kept.length === 0 ? others : { ...others, [group]: Object.fromEntries(kept) };
}
