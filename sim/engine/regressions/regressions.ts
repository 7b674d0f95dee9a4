import { readPlan } from "../plan/load/load-file.ts";
import type { Loaded } from "../plan/load/load-problem.ts";
import type { Violation } from "../contract/invariant.ts";
import type { Plan, PlanRegression } from "../contract/plan.ts";
import { runsPrograms } from "../contract/program-steps.ts";
import type { RunOptions } from "../run/run-options.ts";
import type { Shrunk } from "../shrink/shrink.ts";
import { formerShapeOf, isSameFingerprint } from "../shrink/signature.ts";
import { type Registry, namesOf } from "../registry/registry.ts";
import { untestedText } from "./gaps.ts";
import { type KeptRun, runKept } from "./run-kept.ts";
import { plannedIdOf } from "./unfinished-operations.ts";

export type RegressionPlan = Plan & { readonly regression: PlanRegression };

export function readRegression(file: string, registry: Registry): Loaded<RegressionPlan> {
  const loaded = readPlan(file, namesOf(registry));
  if (!loaded.ok) return loaded;
  const { regression } = loaded.value;
  if (regression !== undefined) return { ok: true, value: { ...loaded.value, regression } };
  const message =
    "missing: expected the result that this regression should have; `cache-sim shrink --save` writes it, and other plans " +
    "belong elsewhere";
  return { ok: false, problems: [{ file, position: null, path: "regression", message }] };
}

/** Adds an expected result to a shrunk plan. */
export function toRegression(
  { plan, fingerprint, violation }: Pick<Shrunk, "plan" | "fingerprint"> & Partial<Pick<Shrunk, "violation">>,
  expected: PlanRegression["expected"],
  story: string,
): RegressionPlan {
  const { invariant, shape } = fingerprint;
  return {
    ...plan,
    regression: { story, expected, invariant, shape: [...shape], ...retestFields(plan, violation) },
  };
}

const VARIATIONS = 100;

/**
 * Returns the regression fields with which later runs tell a fixed bug from one that was merely not triggered. Plans that run
 * whole programs get no `variations` (extra runs), because each run takes about a second.
 */
export function retestFields(
  plan: Plan,
  violation?: Violation,
): Pick<PlanRegression, "operations" | "variations"> {
  if (plan.trials !== undefined) return {};
  const planned = new Set(plan.operations.map(({ id }) => id));
  const succeeded = violation?.operations.filter(({ result }) => result === "ok") ?? [];
  const operations = [...new Set(succeeded.map(plannedIdOf))].filter((id) => planned.has(id));
  return {
    ...(operations.length > 0 && { operations }),
    ...(!runsPrograms(plan) && { variations: plan.regression?.variations ?? VARIATIONS }),
  };
}

export interface RegressionResult {
  readonly isAsExpected: boolean;
  /** The result in words, to be printed after the regression's name. */
  readonly summary: string;
  readonly violation: Violation | null;
  /** The random choices that the plan overrides but the run never made, because the code has changed since the plan was saved. */
  readonly notApplied: readonly string[];
  readonly appliedCount: number;
  /** One phrase for each fault or operation of the plan that no longer takes place. */
  readonly gaps?: readonly string[];
}

export async function replayRegression(
  plan: RegressionPlan,
  registry: Registry,
  options: Pick<RunOptions, "isAborted"> = {},
): Promise<RegressionResult> {
  return judgeRegression(plan, await runKept(plan, registry, options));
}

/**
 * Compares a run with the expected result. A plan that must pass may not violate its invariant in any way, and must still test
 * something. A plan that must fail has to fail in the way that was saved.
 */
export function judgeRegression(
  plan: RegressionPlan,
  { broken: all, choices, gaps, variation = 0 }: KeptRun,
): RegressionResult {
  const { invariant, shape, expected } = plan.regression;
  const broken = all.filter(({ violation }) => violation.invariant === invariant);
  const wanted = { invariant, policy: plan.policy, shape };
  const same = broken.find(
    ({ fingerprint, violation }) =>
      isSameFingerprint(fingerprint, wanted) || formerShapeOf(violation)?.join() === shape.join(),
  );
  const violation = (same ?? broken[0])?.violation ?? null;
  // A trial (a targeted test of requests) that tested nothing reports this as its only violation, which is not a real failure.
  if (gaps.isUntested && (violation === null || plan.trials !== undefined))
    return {
      isAsExpected: false,
      summary: untestedText(gaps),
      violation: null,
      gaps: gaps.phrases,
      ...choices,
    };
  return {
    isAsExpected: expected === "fails" ? same !== undefined : violation === null,
    summary:
      summaryOf(expected, invariant, violation, same !== undefined) +
      (variation > 0 ? ` (variation ${variation})` : ""),
    violation,
    ...(gaps.phrases.length > 0 && { gaps: gaps.phrases }),
    ...choices,
  };
}

function summaryOf(
  expected: PlanRegression["expected"],
  invariant: string,
  violation: Violation | null,
  isSame: boolean,
): string {
  const has = violation === null ? `keeps ${invariant}` : `breaks ${invariant}`;
  if (expected === "passes") return violation === null ? `${has}, as expected` : `${has} again`;
  if (violation === null) return `no longer breaks ${invariant}, although it is expected to`;
  return isSame ? `${has}, as expected` : `${has}, but not in the way that was saved`;
}
