import { performance } from "node:perf_hooks";
import { NondeterminismError } from "../../engine/kernel/tripwire.ts";
import { promisedUntil } from "../../engine/contract/conditional-promises.ts";
import type { Invariant } from "../../engine/contract/invariant.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import { run } from "../../engine/run/run.ts";
import type { Scenario } from "../../engine/plan/scenario/scenario.ts";
import type { System } from "../../engine/contract/system.ts";
import type { SeedRange } from "../../engine/registry/job.ts";
import type { Behaviour } from "../../engine/run/behaviour/behaviour.ts";
import { createLearner } from "../../campaign/search/guided/learner.ts";
import { GUIDED } from "../../engine/plan/strategy.ts";
import { type Bug, DETERMINISM } from "./bug.ts";
import { preparePlan } from "../../engine/registry/prepare-plan.ts";

/** The first seed of a range that shows a defect, and how. */
export interface Detection {
  readonly seed: number;
  /** The broken invariants, among those that the correct system promises. */
  readonly broken: readonly string[];
  readonly operations: number;
  readonly faults: number;
}

/** The result of hunting a defect in the seeds of one range. */
export interface Hunt {
  readonly seeds: SeedRange;
  /** The number of seeds that ran. */
  readonly seedsRun: number;
  /** The time of the runs with the defect, in milliseconds. */
  readonly elapsedMs: number;
  /** Null if no seed showed the defect. */
  readonly detection: Detection | null;
  /** What the system without the defect broke in the same plans. Any entry is a defect of the simulator. */
  readonly falseAlarms: readonly Detection[];
  /** False if the hunt was stopped. */
  readonly isComplete: boolean;
}

export interface HuntOptions {
  readonly bug: Bug;
  readonly scenario: Scenario;
  readonly invariants: readonly Invariant[];
  readonly seeds: SeedRange;
  readonly isStopped?: () => boolean;
}

/** The plan that a seed draws from the scenario of a defect. Some defects show only in internal checks, so it has all of them. */
export function planOfBug({ bug, scenario, invariants }: Omit<HuntOptions, "seeds">, seed: number): Plan {
  return preparePlan(
    { monitors: "all", ...scenario },
    {
      seed,
      policy: bug.base,
      system: bug.sound,
      invariants: invariants.map(({ name }) => name),
    },
  );
}

/**
 * Runs one seed after the other, with and without the defect, until one shows it. Only promises of the
 * correct system and unconditional invariants count.
 */
export async function hunt(options: HuntOptions): Promise<Hunt> {
  const { bug, seeds, isStopped = () => false } = options;
  const falseAlarms: Detection[] = [];
  const learner = options.scenario.strategy === GUIDED ? createLearner(seeds) : null;
  let elapsedMs = 0;
  for (let seed = seeds.first; seed <= seeds.last; seed++) {
    const seedsRun = seed - seeds.first;
    if (isStopped()) return { seeds, seedsRun, elapsedMs, detection: null, falseAlarms, isComplete: false };
    const startedMs = performance.now();
    const plan = planOfBug(options, learner?.seedFor(seed) ?? seed);
    const { broken: withDefect, behaviour } = await judge(plan, bug.planted, options);
    if (behaviour !== null) learner?.learn(seed, behaviour);
    elapsedMs += performance.now() - startedMs;
    const { broken: alarms } = await judge(plan, bug.sound, options);
    if (alarms.length > 0) falseAlarms.push(detectionOf(plan, alarms));
    // What breaks without the defect too does not show it.
    const broken = withDefect.filter((invariant) => !alarms.includes(invariant));
    if (broken.length === 0) continue;
    const detection = detectionOf(plan, broken);
    return { seeds, seedsRun: seedsRun + 1, elapsedMs, detection, falseAlarms, isComplete: true };
  }
  const seedsRun = seeds.last - seeds.first + 1;
  return { seeds, seedsRun, elapsedMs, detection: null, falseAlarms, isComplete: true };
}

interface Judged {
  /** The promises of the correct system that the plan breaks, each once. */
  readonly broken: readonly string[];
  /** Null if the run did not end. */
  readonly behaviour: Behaviour | null;
}

/** Includes the conditional guarantees. A run marks their violations with `endedBy` once the condition has ended. */
export function promisesOf({ sound, base }: Bug): readonly string[] {
  const policy = sound.policies.find(({ name }) => name === base);
  return policy === undefined ? [] : [...policy.promises, ...promisedUntil(policy)];
}

export async function judge(
  plan: Plan,
  system: System,
  { bug, invariants }: Pick<HuntOptions, "bug" | "invariants">,
  isAborted?: () => boolean,
): Promise<Judged> {
  const checked = invariants.filter(({ name }) => plan.invariants.includes(name));
  const promised = new Set(promisesOf(bug));
  for (const { name, isUnconditional } of invariants) if (isUnconditional === true) promised.add(name);
  try {
    const { violations, behaviour } = await run(plan, { system, invariants: checked, isAborted });
    const counted = violations.filter(
      ({ invariant, endedBy }) => promised.has(invariant) && endedBy === undefined,
    );
    return { broken: [...new Set(counted.map(({ invariant }) => invariant))], behaviour };
  } catch (error) {
    if (error instanceof NondeterminismError) return { broken: [DETERMINISM], behaviour: null };
    throw error;
  }
}

function detectionOf(plan: Plan, broken: readonly string[]): Detection {
  return { seed: plan.seed, broken, operations: plan.operations.length, faults: plan.faults.length };
}
