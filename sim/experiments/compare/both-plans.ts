import type { Plan } from "../../engine/contract/plan.ts";
import type { Release } from "../../engine/contract/release.ts";
import { invariantsOf, optionsFor, type Registry, systemOf } from "../../engine/registry/registry.ts";
import { withFilesOfPlan } from "../../engine/registry/with-files.ts";
import { runToItsEnd } from "../../engine/trace/determinism.ts";
import { planWith } from "./build.ts";
import { type BuildDifference, differenceBetween } from "./difference.ts";

export type Builds = readonly [before: Release, now: Release];

export interface BothPlans {
  readonly registry: Registry;
  readonly plans: readonly [before: Plan, now: Plan];
}

/** Adapts a plan to each of the two builds, keeping only the invariants that both have. */
export async function bothPlans(registry: Registry, plan: Plan, builds: Builds): Promise<BothPlans> {
  const [before, now] = [planWith(plan, builds[0]), planWith(plan, builds[1])];
  const extended = await withFilesOfPlan(await withFilesOfPlan(registry, before), now);
  const known = [before, now].map((each) => invariantsOf(extended, systemOf(extended, each)));
  const invariants = plan.invariants.filter((wanted) =>
    known.every((own) => own.some(({ name }) => name === wanted)),
  );
  return {
    registry: extended,
    plans: [
      { ...before, invariants },
      { ...now, invariants },
    ],
  };
}

/** Runs both plans. @returns null if the runs are the same */
export async function runBoth({
  registry,
  plans: [before, now],
}: BothPlans): Promise<BuildDifference | null> {
  const first = await runToItsEnd(before, optionsFor(registry, before));
  return differenceBetween(first, await runToItsEnd(now, optionsFor(registry, now)));
}
