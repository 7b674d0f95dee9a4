/** Reads the options of `simulate()`, and makes the plan that gives a script its cluster, network and background faults. */
import type { Policy } from "../../../src/index.ts";
import { type ScenarioGiven, scenarioOf } from "../../campaign/testing/scenario-of.ts";
import { addInvariants } from "../../campaign/testing/added-invariants.ts";
import { SEEDS_USUAL, seedsOf } from "../../campaign/testing/seeds-of.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import { optionsGiven } from "../../engine/plan/given.ts";
import { checkFault } from "../../engine/plan/load/load-plan-check.ts";
import { shown } from "../../engine/plan/load/load-problem.ts";
import type { Scenario, ScenarioInput } from "../../engine/plan/scenario/scenario.ts";
import type { GivenInvariant } from "../../engine/registry/given-invariants.ts";
import type { SeedRange } from "../../engine/registry/job.ts";
import { findSubject, planOf, type Registry } from "../../engine/registry/registry.ts";
import { withInvariantFiles, withSubjectFiles } from "../../engine/registry/with-files.ts";
import type { ScriptLimits } from "../../engine/run/script/script-loop.ts";
import { DURATION_MS_MAX } from "../../engine/world/quantities/quantity-text.ts";
import { checkPolicyModule } from "../adapter/policy-shape.ts";
import { createCacheSystem } from "../cache.ts";
import type { NodeOptions } from "./script-cluster.ts";

export interface SimulateOptions extends ScriptLimits {
  /** How many nodes, named n1, n2 and so on, or their names. Default: 3. */
  readonly nodes?: number | readonly string[] | undefined;
  /** Nodes that run but are not members until `changeMembers` adds them: how many, named s1, s2 and so on, or their names. */
  readonly spares?: number | readonly string[] | undefined;
  /** A name such as `"quorum(read=1)"`, the path of a policy file, or a policy object. Default: `abd`. */
  readonly policy?: string | Policy | undefined;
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
  /** How far apart nodes assume their wall clocks to be. Default: 0. */
  readonly clockSkewMs?: number | undefined;
  /** Options of `createCache` for every node. */
  readonly cache?: NodeOptions | undefined;
  /** A scenario whose random faults run in the background. Its cluster and network become the defaults. Its workload is not used. */
  readonly scenario?: ScenarioGiven | undefined;
  /** The number of seeds, from seed 1 on, or a range. Default: 20. */
  readonly seeds?: number | SeedRange | undefined;
  /** Runs only this seed, whatever `seeds` says. */
  readonly seed?: number | undefined;
  /** Invariants that must hold besides the policy's guarantees: objects, built-in names, or paths of files. */
  readonly invariants?: readonly GivenInvariant[] | undefined;
  /** Called at the end for each kind of call that the built-in checks could not judge. Default: prints a warning, once per process. */
  readonly onUnchecked?: ((calls: string) => void) | undefined;
  /** The folder for the HTML report of a failure, or `false` for no report. Default: `node_modules/.cache/cache-sim-scripts`. */
  readonly report?: string | false | undefined;
}

const OPTIONS: Readonly<Record<keyof SimulateOptions, true>> = {
  nodes: true,
  spares: true,
  policy: true,
  replication: true,
  durability: true,
  transport: true,
  network: true,
  origin: true,
  clockSkewMs: true,
  cache: true,
  scenario: true,
  seeds: true,
  seed: true,
  invariants: true,
  onUnchecked: true,
  report: true,
  limitMs: true,
  stepsMax: true,
};

const NODE_OPTIONS: Readonly<Record<keyof NodeOptions, true>> = {
  timing: true,
  health: true,
  limits: true,
  eviction: true,
  nearCopies: true,
  defaultTtlMs: true,
  ttlJitter: true,
};

/** The invariants that need only the calls. The others rely on a plan's workload, or on knowing its faults in advance. */
const CHECKED = [
  "linearizable",
  "regular",
  "read-your-writes",
  "monotonic-reads",
  "monotonic-writes",
  "writes-follow-reads",
  "no-thin-air",
  "no-resurrection",
  "no-expired-hit",
  "acknowledged-writes-survive",
  "no-unhandled-rejection",
];
const ON_REQUEST = ["replicas-converge"];

export interface ScriptSetup {
  readonly options: SimulateOptions & { readonly cache: NodeOptions };
  readonly registry: Registry;
  readonly policy: Policy;
  readonly seeds: SeedRange;
  /** The invariants that the user has asked for. They must hold even if the policy does not guarantee them. */
  readonly required: readonly string[];
  planFor(seed: number): Plan;
}

/** @throws RangeError */
export async function setUpScript(builtIn: Registry, given: SimulateOptions): Promise<ScriptSetup> {
  const options = checkedOptions(given);
  const { policy = "abd", seed } = options;
  const seeds = seedsOf(seed === undefined ? (options.seeds ?? SEEDS_USUAL) : { first: seed, last: seed });
  const added = addInvariants(await withPolicy(builtIn, policy), options.invariants);
  const supported = [...CHECKED, ...ON_REQUEST];
  const other = builtIn.invariants.find(
    ({ name }) => options.invariants?.includes(name) && !supported.includes(name),
  );
  if (other !== undefined)
    throw new RangeError(
      `simulate: ${other.name} can only be checked in a scenario. Scripts have ${supported.join(", ")}`,
    );
  const registry = await withInvariantFiles(added.registry, added.names);
  const job = {
    scenario: scenarioFor(options, registry),
    policy: typeof policy === "string" ? policy : policy.name,
  };
  const invariants = [...new Set([...CHECKED, ...added.names])];
  const draw = (each: number): Plan => scriptPlan(planOf(registry, job, each), options, invariants);
  const first = draw(seeds.first);
  return {
    options,
    registry,
    policy: findSubject(registry.systems, job.policy)?.guarantees as Policy,
    seeds,
    required: added.names,
    planFor: (each) => (options.scenario === undefined ? { ...first, seed: each } : draw(each)),
  };
}

function checkedOptions(given: SimulateOptions): ScriptSetup["options"] {
  const options = optionsGiven("simulate", given, OPTIONS);
  for (const name of ["seed", "limitMs", "stepsMax", "clockSkewMs"] as const) {
    const { [name]: value = 0 } = options;
    if (!Number.isSafeInteger(value) || value < 0)
      throw new RangeError(`simulate: ${name}: expected a whole number, zero or more, got ${shown(value)}`);
  }
  const { report = false } = options;
  if (report !== false && typeof report !== "string")
    throw new RangeError(`simulate: report: expected a folder or false, got ${shown(report)}`);
  return { ...options, cache: optionsGiven("simulate: cache", options.cache, NODE_OPTIONS) };
}

async function withPolicy(registry: Registry, policy: string | Policy): Promise<Registry> {
  if (typeof policy === "string") return withSubjectFiles(registry, [policy]);
  const checked = checkPolicyModule({ policy });
  if ("problem" in checked) throw new RangeError(`simulate: ${checked.problem}`);
  return { ...registry, systems: [createCacheSystem([policy])] };
}

function scenarioFor(options: SimulateOptions, registry: Registry): Scenario {
  const { nodes, spares, replication, durability, transport, network, origin } = options;
  const base = options.scenario === undefined ? undefined : scenarioOf(options.scenario, registry);
  const inherited = nodes === undefined ? base?.cluster : undefined;
  const cluster = {
    machines: nodes ?? inherited?.machines.filter((name) => !inherited.spares.includes(name)),
    spares: spares ?? (inherited?.spares.length === 0 ? undefined : inherited?.spares),
    zones: inherited?.zones,
    replication: replication ?? inherited?.replication,
    durability: durability ?? base?.cluster.durability,
    transport: transport ?? base?.cluster.transport,
  };
  let own: Scenario;
  try {
    own = scenarioOf({ name: "script", story: "A script.", cluster, network, origin }, registry);
  } catch (error) {
    // The user wrote options, so positions and field names of a scenario file would mislead.
    const message = (error as Error).message
      .replaceAll(/^scenario[:\d]*/gm, "simulate:")
      .replaceAll("cluster.machines", "nodes")
      .replaceAll("cluster.", "");
    throw new RangeError(message, { cause: error });
  }
  if (base === undefined) return own;
  const { faults, phases, budget, swarm, disk } = base;
  return {
    ...own,
    faults,
    phases,
    budget,
    swarm,
    disk,
    origin: own.origin ?? base.origin,
    network: network === undefined ? base.network : own.network,
  };
}

function scriptPlan(drawn: Plan, { clockSkewMs, cache }: SimulateOptions, invariants: string[]): Plan {
  const {
    progress: _progress,
    detours: _detours,
    application: _application,
    measurement: _measurement,
    measuredFromMs: _from,
    ...rest
  } = drawn;
  const plan: Plan = {
    ...rest,
    ...(clockSkewMs !== undefined && { clockSkewMs }),
    ...(cache?.timing?.graceMs !== undefined && { timing: { graceMs: cache.timing.graceMs } }),
    clients: [],
    operations: [],
    phases: { healMs: DURATION_MS_MAX, settleMs: DURATION_MS_MAX, endMs: DURATION_MS_MAX },
    invariants,
    monitors: "basic",
  };
  const [problem] = plan.faults.flatMap((fault, index) => checkFault(plan, fault, index));
  if (problem === undefined) return plan;
  throw new RangeError(`simulate: the faults of the scenario do not fit this cluster: ${problem.message}`);
}
