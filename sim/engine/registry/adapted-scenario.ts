/** The shipped scenarios are written for the built-in system. For a user's they leave out what it does not have. */
import { isInvariantFile } from "../contract/invariant-file.ts";
import { isSubjectFile } from "../contract/subject-file.ts";
import { hasQuorums, type System } from "../contract/system.ts";
import type { FaultSpec } from "../plan/scenario/scenario-faults.ts";
import { type Scenario, SCENARIO_SETS } from "../plan/scenario/scenario.ts";
import { faultKind } from "../world/faults/index.ts";

/** The weight of a scenario that has no fault for the system. One with faults has 1. */
const CALM_WEIGHT = 0.1;
/** Two replicas mostly share a database, and the set `dense` finds more of their bugs. */
const PAIR_WEIGHT = 0.5;

/**
 * A small world may have one key, and clients that give up early. With more of them, so many operations stay open that
 * the search for a linearization cannot decide some runs.
 */
const SMALL_WORLD_CLIENTS_MAX = 4;

/** What every shipped scenario has in its mix. It stands for the operations of whatever system is tested. */
const PLAIN_OPERATIONS: ReadonlySet<string> = new Set(["get", "set", "delete"]);

function isAdapted({ isShipped }: Scenario, { name }: System): boolean {
  return isShipped === true && isSubjectFile(name);
}

/** The scenario as it happens to a system. The built-in one, and a user's own scenario, get it as it is written. */
export function adaptedScenario(scenario: Scenario, system: System): Scenario {
  if (!isAdapted(scenario, system)) return scenario;
  const { cluster, faults, workload } = scenario;
  const { discovery: _discovery, ...staticCluster } = cluster;
  const possible = faults.filter((fault) => isPossible(fault, system));
  const clientsMax = scenario.worlds === "small" ? SMALL_WORLD_CLIENTS_MAX : Infinity;
  const adapted: Scenario = {
    ...scenario,
    cluster: { ...staticCluster, spares: [] },
    disk: { sync: scenario.disk.sync },
    changes: [],
    // The bounds of shipped scenarios are for the built-in policies.
    measure: false,
    workload: { ...workload, clients: Math.min(workload.clients, clientsMax) },
    timing: undefined,
    thresholds: undefined,
    // Most systems rely on the checksums of UDP and TCP, which drop what is damaged.
    faults: possible.map((fault) => (fault.kind === "corrupt" ? { ...fault, kind: "loss" } : fault)),
    invariants: adaptedInvariants(scenario, invariantNames(system)),
    weight: possible.length > 0 ? weightOf(scenario, system) : CALM_WEIGHT,
  };
  return withDrift(adapted, system.machines?.clockDriftPpm);
}

/** The weights in the files say where bugs of the built-in system are found. Those of the set `replicas` are for programs that vote. */
function weightOf({ tags, weight }: Scenario, { machines }: System): number {
  if (!tags.includes(SCENARIO_SETS.replicas)) return 1;
  return hasQuorums(machines) ? weight : PAIR_WEIGHT;
}

/** One clock at a time drifts, by up to what the system says it survives. Wall clocks may get as far apart as that makes them. */
function withDrift(scenario: Scenario, ppm: number | undefined): Scenario {
  const { faults, budget, phases } = scenario;
  if (ppm === undefined || !faults.some(({ kind }) => kind === "clock-drift")) return scenario;
  const count = { min: Math.min(1, ppm), max: Math.min(1, ppm) };
  const drift = { count, ppm: { min: ppm / 2, max: ppm } };
  const first = faults.find(({ kind }) => kind === "clock-drift");
  return {
    ...scenario,
    faults: faults.flatMap((fault) =>
      fault === first ? { ...fault, ...drift } : fault.kind === "clock-drift" ? [] : fault,
    ),
    budget: {
      ...budget,
      clockSkewMs: Math.max(budget.clockSkewMs, Math.ceil((ppm * phases.safetyMs) / 1e6)),
    },
  };
}

/**
 * The invariants to check of those that a system has. A shipped scenario that lists invariants leaves out those that
 * its faults make impossible to keep. It cannot list the system's own: they are checked wherever `linearizable` is.
 */
export function adaptedInvariants(
  { invariants: listed }: Scenario,
  available: readonly string[],
): string[] | undefined {
  if (listed === undefined) return undefined;
  const isSafetyChecked = listed.includes("linearizable");
  return available.filter(
    (name) =>
      listed.includes(name) || (isSafetyChecked && name !== "operations-end" && !isInvariantFile(name)),
  );
}

/** What a scenario leaves out for a system, by the names in its file. */
export interface LeftOut {
  readonly invariants: readonly string[];
  readonly operations: readonly string[];
  readonly faults: readonly string[];
  readonly settings: readonly string[];
}

export function leftOutOf(scenario: Scenario, system: System): LeftOut {
  if (!isAdapted(scenario, system)) return { invariants: [], operations: [], faults: [], settings: [] };
  const { cluster, workload, timing, thresholds, changes, faults, invariants = [] } = scenario;
  const available = invariantNames(system);
  const settings = {
    timing,
    thresholds,
    changes: changes[0],
    capacity: scenario.disk.capacity,
    discovery: cluster.discovery === true ? true : undefined,
    protocol: workload.protocol,
    ttl: workload.ttl,
  };
  return {
    invariants: invariants.filter((name) => !available.includes(name)),
    operations: Object.entries(workload.mix).flatMap(([name, weight = 0]) =>
      weight > 0 && !PLAIN_OPERATIONS.has(name) ? [name] : [],
    ),
    faults: faults.flatMap((fault) =>
      isPossible(fault, system) && fault.kind !== "corrupt" ? [] : [fault.kind],
    ),
    settings: Object.entries(settings).flatMap(([name, value]) => (value === undefined ? [] : [name])),
  };
}

function isPossible({ kind }: FaultSpec, { hooks, machines, processes = [] }: System): boolean {
  if (faultKind(kind)?.needsPrograms === true) return machines !== undefined;
  if (faultKind(kind)?.needsDiscovery === true) return false;
  if (kind === "kill-process") return processes.length > 0;
  return kind !== "crash-point" || Object.keys(hooks?.crashpoints ?? {}).length > 0;
}

function invariantNames({ invariants = [] }: System): string[] {
  return invariants.map(({ name }) => name);
}
