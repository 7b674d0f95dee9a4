import type { Plan, PlanOperation } from "../../contract/plan.ts";
import type { System } from "../../contract/system.ts";
import { createPlaces, machinesAt } from "../../world/network/places.ts";

/**
 * Limits the search for a key with a given primary. With n machines, each candidate key matches with
 * probability 1/n, so this many tries per machine suffice.
 */
const TRIES_PER_MACHINE = 50;

type PlacingSystem = Pick<System, "name" | "workload" | "primaries"> & Partial<Pick<System, "owners">>;

/**
 * Appends a suffix to the key, if needed, so that its primary is one of `machines`. Returns null if the
 * system has no such key.
 */
export function keyLedBy(
  key: string,
  machines: readonly string[],
  plan: Plan,
  { primaries }: PlacingSystem,
): string | null {
  for (let suffix = 0; suffix < TRIES_PER_MACHINE * plan.cluster.machines.length; suffix++) {
    const name = suffix === 0 ? key : `${key}.${suffix}`;
    const primary = primaries?.(name, plan)[0];
    if (primary === undefined) return null;
    if (machines.includes(primary)) return name;
  }
  return null;
}

/**
 * Places the initial leaders of all keys on the given machine or zone, without configuring the system. A
 * primary follows from the key's hash, so keys are renamed. The first machine that needs a leader wins the
 * election, so it reads a key before the clients begin.
 */
export function withLeaderAt(plan: Plan, place: string | undefined, system: PlacingSystem): Plan {
  if (place === undefined) return plan;
  const machines = machinesAt(createPlaces(plan.cluster.machines, plan.cluster.zones), [place]);
  const keys = new Set(plan.operations.map(({ key }) => key));
  // The reads that trigger the leader elections are sent halfway to the first operation. At time zero the
  // intended leader might still be booting, and would lose the election.
  const atMs = Math.floor(
    plan.operations.reduce((first, each) => Math.min(first, each.atMs), plan.measuredFromMs ?? Infinity) / 2,
  );
  const names = new Map<string, string>();
  const clients = new Map<string, string>();
  const firstReads = new Map<string, PlanOperation>();
  for (const given of keys) {
    const key = keyLedBy(`${given}@${place}`, machines, plan, system);
    const f = system.workload.audit;
    if (key === null || f === null)
      throw new RangeError(
        `${plan.scenario}: ${system.name} cannot have its leaders in "${place}"; take cluster.leader out`,
      );
    names.set(given, key);
    const replicas = system.owners?.(key, plan)?.toSorted().join() ?? "";
    if (firstReads.has(replicas)) continue;
    const client = `leader${firstReads.size + 1}`;
    clients.set(client, system.primaries?.(key, plan)[0] as string);
    firstReads.set(replicas, { id: `${client}#1`, client, atMs, f, key });
  }
  return {
    ...plan,
    clients: [...plan.clients, ...Array.from(clients, ([id, machine]) => ({ id, machine }))],
    faults: plan.faults.map((fault) =>
      fault.leader === undefined
        ? fault
        : { ...fault, leader: { ...fault.leader, key: names.get(fault.leader.key) ?? fault.leader.key } },
    ),
    ...(plan.keySample !== undefined && {
      keySample: { ...plan.keySample, keys: plan.keySample.keys.map((key) => names.get(key) ?? key) },
    }),
    operations: [
      ...firstReads.values(),
      ...plan.operations.map((each) => ({ ...each, key: names.get(each.key) as string })),
    ],
  };
}
