import type { Plan } from "../contract/plan.ts";
import { faultKind } from "../world/faults/index.ts";
import { movesMachines } from "../contract/members.ts";
import type { Attempts } from "./attempts.ts";

export type Edit = (plan: Plan) => Plan;

/** Makes the network and the disks as simple as possible. It first tries to simplify everything together. */
export async function simplifyWorld(attempts: Attempts): Promise<void> {
  if (await attempts.attempt(plainerWorlds.reduce((plan, edit) => edit(plan), attempts.plan))) return;
  for (const edit of plainerWorlds) await attempts.attempt(edit(attempts.plan));
}

const inMemory: Edit = (plan) => {
  const { durability: _, ...cluster } = plan.cluster;
  return { ...usualDisk(plan), cluster };
};

/** A sync of the disk then takes 1 ms. */
const usualDisk: Edit = (given) => {
  const { disk: _, ...plan } = given;
  return plan;
};

/** Not possible if a fault affects connections, or if machines are started and ended rather than their members changed. */
const byMessages: Edit = (plan) => {
  if (movesMachines(plan)) return plan;
  if (plan.faults.some(({ kind }) => faultKind(kind)?.needsConnections === true)) return plan;
  const { transport: _, discovery: __, ...cluster } = plan.cluster;
  return { ...plan, cluster };
};

const knowingAll: Edit = (plan) => {
  if (movesMachines(plan)) return plan;
  const { discovery: _, ...cluster } = plan.cluster;
  return { ...plan, cluster };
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
const withoutServer: Edit = (given) => {
  const { protocol: _, ...plan } = given;
  return plan;
};

const noZones: Edit = (plan) => {
  const { zones: _, ...cluster } = plan.cluster;
  const { crossZone: __, ...network } = plan.network;
  return { ...plan, cluster, network };
};

const sameBetweenZones: Edit = (plan) => {
  const { crossZone: _, ...network } = plan.network;
  return { ...plan, network };
};

const sameOnAllLinks: Edit = (plan) => {
  const { links: _, ...network } = plan.network;
  return { ...plan, network };
};

const boundless: Edit = (plan) => {
  const { bytesPerSecond: _, queueBytes: __, ...network } = plan.network;
  return { ...plan, network };
};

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
