/** Plans that are kept, each with its expected result. */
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

/** A plan with an expected result. */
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

/** What later runs need to tell a fix from a miss. Programs get no variations, because each of their runs takes about a second. */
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

/** The result of replaying a regression. */
export interface RegressionResult {
  readonly isAsExpected: boolean;
  /** A phrase that follows its name. */
  readonly summary: string;
  readonly violation: Violation | null;
  /** The choices that the plan sets and the run never made, because the code has changed since. */
  readonly notApplied: readonly string[];
  readonly appliedCount: number;
  /** What the plan aims at and the run no longer has, one phrase each. */
  readonly gaps?: readonly string[];
}

/** Runs a regression in this thread. */
export async function replayRegression(
  plan: RegressionPlan,
  registry: Registry,
  options: Pick<RunOptions, "isAborted"> = {},
): Promise<RegressionResult> {
  return judgeRegression(plan, await runKept(plan, registry, options));
}

/**
 * A plan that must pass must not break its invariant in any way, and must still test something. One that must fail must do so
 * in the way for which it was kept.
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
  // The only violation of a trial that has tested nothing says just that.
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
