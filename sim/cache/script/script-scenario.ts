/**
 * Combines the options of `simulate()`, a deployed configuration and a background scenario. Options override
 * the configuration, which overrides the scenario.
 */
import { scenarioOf } from "../../campaign/testing/scenario-of.ts";
import { type Scenario, SCENARIO_SETS, type ScenarioInput } from "../../engine/plan/scenario/scenario.ts";
import type { Registry } from "../../engine/registry/registry.ts";
import { kindOfFault } from "../../engine/world/faults/index.ts";
import { settingsOf } from "../adapter/cache-settings.ts";
import { mergeOptions, type NodeOptions, nodeOptionsIn } from "../configuration/deployed-options.ts";
import type { Deployment } from "../configuration/deployment.ts";

export interface ClusterChoice {
  /** How many nodes, named n1, n2 and so on, or their names. Default: 3. */
  readonly nodes?: number | readonly string[] | undefined;
  /**
   * Nodes that run but are not members until `changeMembers` adds them: how many, named s1, s2 and so on, or
   * their names.
   */
  readonly spares?: number | readonly string[] | undefined;
  /** How many nodes store each key. Default: 3, or all if there are fewer. */
  readonly replication?: number | undefined;
  /** With `journal`, nodes have a write-ahead log that survives a crash. Default: `memory`. */
  readonly durability?: "memory" | "journal" | undefined;
  /** With `connections`, nodes talk over simulated TCP. Default: `messages`. */
  readonly transport?: "messages" | "connections" | undefined;
  /** The latency and loss of the network, written as in a scenario. */
  readonly network?: ScenarioInput["network"];
  /** The database behind the cache, written as in a scenario. The script queries it through `sim.origin`. */
  readonly origin?: ScenarioInput["origin"];
}

/**
 * Builds the scenario for a script. It keeps every field of `base`, except the workload and those that
 * `unappliedFields` names.
 */
export function scriptScenario(
  options: ClusterChoice,
  deployment: Deployment,
  base: Scenario | undefined,
  registry: Registry,
): Scenario {
  const own = ownScenario(options, deployment, base, registry);
  const { budget, thresholds = {} } = base ?? own;
  const { clockDriftPpm = budget.clockDriftPpm } = deployment;
  // Remove the cache's limits from the scenario's `thresholds`. The nodes already get them through
  // `nodeOptionsOf`, like limits given in the `cache` option.
  const { limits } = settingsIn(base ?? own);
  const others = Object.entries(thresholds).filter(([name]) => !(name in limits));
  return {
    ...(base ?? own),
    name: own.name,
    cluster: own.cluster,
    faults: base === undefined ? [] : fittingFaults(base, own.cluster.machines.length),
    network: options.network === undefined ? (base ?? own).network : own.network,
    origin: own.origin ?? base?.origin,
    budget: { ...budget, clockDriftPpm },
    thresholds: others.length === 0 ? undefined : Object.fromEntries(others),
    configuration: undefined,
    workload: own.workload,
    application: undefined,
    measure: undefined,
    expect: [],
    changes: [],
    releases: undefined,
    worlds: "usual",
    // The guided strategy learns from earlier seeds of a campaign, so a script cannot use it.
    strategy: base === undefined || base.strategy === "guided" ? own.strategy : base.strategy,
  };
}

/**
 * The scenarios for scripts serve any cluster, so they lose the faults that need more machines than it has.
 */
function fittingFaults({ faults, tags }: Scenario, machineCount: number): Scenario["faults"] {
  if (!tags.includes(SCENARIO_SETS.scripts)) return faults;
  return faults.filter((spec) => kindOfFault(spec).machinesMin <= machineCount);
}

/** The fields that this scenario sets, and that a script cannot apply. */
export function unappliedFields({ cluster, changes, expect, worlds }: Scenario): string[] {
  const isSet = {
    changes: changes.length > 0,
    expect: expect.length > 0,
    worlds: worlds !== "usual",
    "cluster.discovery": cluster.discovery === true,
    "cluster.leader": cluster.leader !== undefined,
    "cluster.release": cluster.release !== undefined,
  };
  return Object.entries(isSet).flatMap(([name, is]) => (is ? name : []));
}

export function nodeOptionsOf({ options }: Deployment, base: Scenario | undefined): NodeOptions {
  if (base === undefined) return nodeOptionsIn(options);
  const { health, limits, eviction } = settingsIn(base);
  const ofScenario = { timing: base.timing, health, limits, ...(eviction === "lru" && { eviction }) };
  return nodeOptionsIn(mergeOptions(base.configuration?.options ?? {}, ofScenario, options));
}

const settingsIn = ({ thresholds, cluster }: Scenario): ReturnType<typeof settingsOf> =>
  settingsOf({ thresholds, cluster, policy: "" });

function ownScenario(
  { nodes, spares, replication, durability, transport, network, origin }: ClusterChoice,
  { cluster: deployed }: Deployment,
  base: Scenario | undefined,
  registry: Registry,
): Scenario {
  const inherited = (nodes ?? deployed.machines) === undefined ? base?.cluster : undefined;
  const cluster = {
    machines:
      nodes ?? deployed.machines ?? inherited?.machines.filter((name) => !inherited.spares.includes(name)),
    spares: spares ?? (inherited?.spares.length === 0 ? undefined : inherited?.spares),
    zones: nodes === undefined ? (deployed.zones ?? inherited?.zones) : undefined,
    replication: replication ?? deployed.replication ?? inherited?.replication,
    durability: durability ?? deployed.durability ?? base?.cluster.durability,
    transport: transport ?? base?.cluster.transport,
  };
  // A write-ahead log needs wall-clock expiry times, so `durability: "journal"` overrides the scenario's
  // ttlMode.
  const ttlMode = deployed.ttlMode ?? (cluster.durability === "journal" ? undefined : base?.cluster.ttlMode);
  try {
    return scenarioOf(
      { name: "script", story: "A script.", cluster: { ...cluster, ttlMode }, network, origin },
      registry,
    );
  } catch (error) {
    // Reword the error in terms of the options of `simulate()`, because the user wrote no scenario file.
    const message = (error as Error).message
      .replaceAll(/^scenario[:\d]*/gm, "simulate:")
      .replaceAll("cluster.machines", "nodes")
      .replaceAll("cluster.", "");
    throw new RangeError(message, { cause: error });
  }
}
