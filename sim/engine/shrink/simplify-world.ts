import type { Plan } from "../contract/plan.ts";
import { faultKind } from "../world/faults/index.ts";
import { movesMachines } from "../contract/members.ts";
import { without } from "../kernel/collections.ts";
import type { Attempts } from "./attempts.ts";
import { minimize } from "./minimize.ts";

export type PlanEdit = (plan: Plan) => Plan;

/** Makes the network and the disks as simple as possible. It first tries to simplify everything together. */
export async function simplifyWorld(attempts: Attempts): Promise<void> {
  if (await attempts.attempt(plainerWorlds.reduce((plan, edit) => edit(plan), attempts.plan))) return;
  for (const edit of plainerWorlds) await attempts.attempt(edit(attempts.plan));
}

const inMemory: PlanEdit = (plan) => withoutInCluster(usualDisk(plan), "durability");

/** Uses the default disk, which syncs in 1 ms and has unlimited capacity. */
const usualDisk: PlanEdit = (plan) => without(plan, "disk");

/**
 * Uses the message transport, unless a fault needs connections, or membership changes start and stop
 * machines.
 */
const withMessageTransport: PlanEdit = (plan) => {
  if (movesMachines(plan)) return plan;
  if (plan.faults.some(({ kind }) => faultKind(kind)?.needsConnections === true)) return plan;
  return withoutInCluster(plan, "transport", "discovery");
};

const withoutDiscovery: PlanEdit = (plan) => {
  if (movesMachines(plan)) return plan;
  if (plan.faults.some(({ kind }) => faultKind(kind)?.needsDiscovery === true)) return plan;
  return withoutInCluster(plan, "discovery");
};

/**
 * Removes deadlines that are shorter than the plan's default. Longer ones stay, or a slow recovery could
 * become a failure.
 */
const withoutShortDeadlines: PlanEdit = (plan) => {
  const operations = plan.operations.map((given) => {
    const { deadlineMs = 0, ...operation } = given;
    return deadlineMs > plan.deadlineMs ? given : operation;
  });
  return { ...plan, operations };
};

const withoutServer: PlanEdit = (plan) => without(plan, "protocol");

const noZones: PlanEdit = (plan) => withoutInNetwork(withoutInCluster(plan, "zones"), "crossZone");

const sameBetweenZones: PlanEdit = (plan) => withoutInNetwork(plan, "crossZone");

const sameOnAllLinks: PlanEdit = (plan) => withoutInNetwork(plan, "links");

const withoutBandwidthLimit: PlanEdit = (plan) =>
  withoutInNetwork(plan, "card", "bytesPerSecond", "queueBytes");

const withReliableNetwork: PlanEdit = (plan) => {
  const { corrupt: _, ...network } = plan.network;
  return { ...plan, network: { ...network, loss: 0, duplicate: 0, reorder: 0 } };
};

const constantLatency: PlanEdit = (plan) => ({
  ...plan,
  network: { ...plan.network, latency: { kind: "constant", ms: 1 } },
});

export const plainerWorlds: readonly PlanEdit[] = [
  inMemory,
  usualDisk,
  withMessageTransport,
  withoutDiscovery,
  withoutServer,
  withoutShortDeadlines,
  noZones,
  sameBetweenZones,
  sameOnAllLinks,
  withoutBandwidthLimit,
  withReliableNetwork,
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
  ...fields: ("crossZone" | "links" | "card" | "bytesPerSecond" | "queueBytes")[]
): Plan {
  return { ...plan, network: without(plan.network, ...fields) };
}

export const SETTINGS = ["timing", "thresholds", "parameters"] as const;

/**
 * Resets intervals, thresholds and drawn parameters to their defaults, except those that the failure
 * depends on.
 */
export async function usualSettings(attempts: Attempts): Promise<void> {
  for (const group of SETTINGS) await minimizeSettings(attempts, group);
}

type Group = (typeof SETTINGS)[number] | "detours";

export async function minimizeSettings(attempts: Attempts, group: Group): Promise<void> {
  await minimize(Object.entries(attempts.plan[group] ?? {}), (kept) =>
    attempts.attempt(withSettings(attempts.plan, group, kept)),
  );
}

export function withSettings(plan: Plan, group: Group, kept: readonly (readonly [string, number])[]): Plan {
  const { [group]: _, ...others } = plan;
  return kept.length === 0 ? others : { ...others, [group]: Object.fromEntries(kept) };
}
