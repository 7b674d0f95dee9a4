/**
 * Runs the experiments that lead from a failure to a policy's source lines. A run is deterministic, so an
 * experiment can change or watch one thing, and run again. Each gives facts, or nothing.
 */
import { withGuards } from "../../../engine/kernel/guards.ts";
import type { Registry } from "../../../engine/registry/registry.ts";
import { recordedPolicy } from "../../../engine/registry/trace-source.ts";
import type { SourceNote } from "../step-source.ts";
import { functionKey } from "../suspects.ts";
import { errorFacts } from "./errors.ts";
import type { Fact } from "./fact.ts";
import { type CauseRequest, type FailingRun, traceFailingRun } from "./failing-run.ts";
import { ProbedRuns } from "./probed-runs.ts";
import { repairCheckOf } from "./repair-check.ts";
import { restartFacts } from "./restarts.ts";
import { switchFacts } from "./switches.ts";
import { valueFacts } from "./value-facts.ts";

/**
 * Returns the facts, the most telling first. Together they name at most three functions. Returns null if the
 * policy's source is not available, or if the run differs from the caller's.
 */
export type FindCauses = (request: CauseRequest) => Promise<readonly Fact[] | null>;

const FUNCTIONS_MAX = 3;
const CALLERS_MAX = 1;

/** Runs the experiments in this thread. @throws AbortedError if it is stopped */
export async function findCauses(
  registry: Registry,
  request: CauseRequest,
  isAborted = (): boolean => false,
): Promise<Fact[] | null> {
  const recorded = await recordedPolicy(registry, request.plan);
  if (recorded === null || recorded.code.files.some(({ recording }) => !("probe" in recording))) return null;
  const runs = new ProbedRuns(recorded.registry, recorded.code, isAborted);
  return withGuards(async () => {
    const failing = await traceFailingRun(runs, request);
    return failing && mostTelling(await allFacts(runs, failing, request.isExpected));
  });
}

/** The cheap experiments run first. The result has those first that prove the most. */
async function allFacts(runs: ProbedRuns, failing: FailingRun, isExpected: boolean): Promise<Fact[]> {
  const errors = await errorFacts(runs, failing);
  if (errors.length > 0) return errors;
  const observed = await valueFacts(runs, failing);
  const check = isExpected ? null : await repairCheckOf(runs, failing);
  if (check === null) return observed;
  const restarts = await restartFacts(runs, failing, check);
  return [...(restarts.length > 0 ? restarts : await switchFacts(runs, failing, check)), ...observed];
}

/** Keeps the first facts that fit into `FUNCTIONS_MAX` functions, and drops those that repeat a line. */
export function mostTelling(facts: readonly Fact[]): Fact[] {
  const named = new Set<string>();
  const fits = (note: SourceNote): boolean =>
    named.has(functionKey(note)) || (named.size < FUNCTIONS_MAX && Boolean(named.add(functionKey(note))));
  const kept: Fact[] = [];
  for (const fact of facts) {
    const [first, ...callers] = fact.lines;
    const isRepeated = kept.some(
      ({ kind, lines: [line] }) =>
        kind === fact.kind && line?.file === first?.file && line?.line === first?.line,
    );
    if (
      isRepeated ||
      (fact.kind === "restart" && !fits(fact.resetAt)) ||
      (first !== undefined && !fits(first))
    )
      continue;
    const shown = callers.slice(0, fact.kind === "error" ? undefined : CALLERS_MAX).filter(fits);
    kept.push({ ...fact, lines: first === undefined ? [] : [first, ...shown] });
  }
  return kept;
}
