import type { Plan, PlanOperation } from "../../contract/plan.ts";
import type { System } from "../../contract/system.ts";
import { createPlaces, machinesAt } from "../../world/network/places.ts";

/** A name suits one machine in n, so this many tries for each machine practically never all fail. */
const TRIES_PER_MACHINE = 50;

type PlacingSystem = Pick<System, "name" | "workload" | "primaries"> & Partial<Pick<System, "owners">>;

/** The key, with a suffix if it needs one to have its primary on one of the machines. Null if the system has no such key. */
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
 * Puts the first leaders of all keys in one place, without any setting in the system. Primaries follow from the hash of a key,
 * so keys are renamed. Elections are won by the first machine that needs a leader, so it reads a key before the clients begin.
 */
export function withLeaderAt(plan: Plan, place: string | undefined, system: PlacingSystem): Plan {
  if (place === undefined) return plan;
  const machines = machinesAt(createPlaces(plan.cluster.machines, plan.cluster.zones), [place]);
  const keys = new Set(plan.operations.map(({ key }) => key));
  // A machine that is still booting would leave the election to the others.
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
