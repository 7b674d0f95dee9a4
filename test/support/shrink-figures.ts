import { knownInvariants } from "../../sim/cache/invariants/index.ts";
import type { Plan } from "../../sim/engine/contract/plan.ts";
import { learnSteps } from "../../sim/engine/run/learn-steps.ts";
import { run } from "../../sim/engine/run/run.ts";
import type { Scenario } from "../../sim/engine/plan/scenario/scenario.ts";
import { type Registry, optionsFor, planOf } from "../../sim/engine/registry/registry.ts";
import { shrink } from "../../sim/engine/shrink/shrink.ts";
import { systems } from "../../sim/cache/index.ts";

const registry: Registry = { systems, invariants: knownInvariants };
const SEEDS_MAX = 30;

/** A plan that fails, and one of the invariants that it breaks. */
export interface FailingPlan {
  readonly plan: Plan;
  readonly invariant: string;
}

export interface ShrinkFigures extends FailingPlan {
  /** The number of operations and faults before shrinking. */
  readonly sizeBefore: number;
  readonly sizeAfter: number;
  readonly candidates: number;
  readonly cpuSeconds: number;
  /** Whether shrinking ended because no step could make the plan smaller. */
  readonly isMinimal: boolean;
}

/**
 * Finds the first failing seed of each scenario. If a run violates several invariants, the choice among them
 * rotates from scenario to scenario.
 */
export async function firstFailures(scenarios: readonly Scenario[]): Promise<FailingPlan[]> {
  const found: FailingPlan[] = [];
  for (const [place, scenario] of scenarios.entries()) {
    // The foreign disk comes from a working cluster, which nodes with the policy `naive` cannot form by
    // discovery.
    if (scenario.faults.some(({ kind }) => kind === "foreign-disk")) continue;
    const failing = await firstFailure(scenario, place);
    if (failing !== null) found.push(failing);
  }
  return found;
}

export async function shrinkFigures({ plan, invariant }: FailingPlan): Promise<ShrinkFigures> {
  const before = process.cpuUsage();
  const shrunk = await shrink(plan, { registry, isMeant: (violation) => violation.invariant === invariant });
  const { user, system } = process.cpuUsage(before);
  if (shrunk.kind !== "shrunk") throw new Error(`${plan.scenario}, seed ${plan.seed}: ${shrunk.kind}`);
  return {
    plan,
    invariant,
    sizeBefore: sizeOf(plan),
    sizeAfter: sizeOf(shrunk.plan),
    candidates: shrunk.counts.tried,
    cpuSeconds: (user + system) / 1_000_000,
    isMinimal: shrunk.ended === "minimal",
  };
}

async function firstFailure(scenario: Scenario, place: number): Promise<FailingPlan | null> {
  for (let seed = 1; seed <= SEEDS_MAX; seed++) {
    const drawn = planOf(registry, { scenario, policy: "naive" }, seed);
    const plan = await learnSteps(drawn, optionsFor(registry, drawn));
    const { violations } = await run(plan, optionsFor(registry, plan));
    const broken = [...new Set(violations.map(({ invariant }) => invariant))];
    const invariant = broken[place % broken.length];
    if (invariant !== undefined) return { plan, invariant };
  }
  return null;
}

const OPERATIONS = 300;
const FAULTS = 20;

/** Scales a scenario up to 300 operations and about 20 faults. */
export function enlarged(from: Scenario): Scenario {
  const { workload, faults } = from;
  const each = Math.ceil(FAULTS / Math.max(1, faults.length));
  return {
    ...from,
    swarm: false,
    workload: { ...workload, operations: Math.ceil(OPERATIONS / workload.clients) },
    faults: faults.map((spec) => ({ ...spec, count: { min: each, max: each } })),
  };
}

function sizeOf({ operations, faults }: Plan): number {
  return operations.length + faults.length;
}
