/**
 * Verifies that a finding is fixed: reruns its plan, then all current pairs and fault points of its
 * operations, then other routes.
 */
import { counted } from "../../engine/check/wording.ts";
import { type Violation, warningsOf } from "../../engine/contract/invariant.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import {
  isTrialCheck,
  PARTIAL_FAILURES,
  RACES,
  SCALE_OUT,
  scenarioOfTrials,
  TRIAL_SCENARIOS,
  type TrialScenario,
} from "../../campaign/trials/trials.ts";
import { isCauseText, isCoveredBy, splitCause } from "../../campaign/trials/trial-cause.ts";
import type { TrialCatalog } from "./trial-catalog.ts";
import { pairPlan, searchPlan, trialPlan } from "./trial-plan.ts";
import { systemOf } from "../../engine/registry/registry.ts";
import { gapsIn } from "../../engine/regressions/gaps.ts";
import type { Conclusion, VerificationRuns } from "../../engine/regressions/verification.ts";
import { failuresOf } from "../../engine/shrink/failure.ts";
import { PAIRS_PER_RUN } from "../../campaign/search/batches.ts";
import type { PairResult } from "./results.ts";
import { ownNameOf } from "./settings.ts";
import type { TrialPair } from "./plan-format.ts";

const ACCEPTED: Conclusion = {
  verdict: "not-tested",
  reason:
    "the machine file accepts a failure of these requests, which is still there: remove it from `accept`",
};

/** The words that each scenario uses in the output for what it has tested. */
const UNITS = {
  [RACES]: {
    trial: "interleaving",
    within: "in",
    pair: "pair",
    scope: "of requests with the finding's operations",
  },
  [PARTIAL_FAILURES]: {
    trial: "fault",
    within: "at",
    pair: "place",
    scope: "where the finding's operations can fail",
  },
  [SCALE_OUT]: {
    trial: "comparison",
    within: "of",
    pair: "sequence",
    scope: "with the finding's operations",
  },
};

interface Search {
  readonly end: Conclusion | null;
  /** A plan with all tested pairs, or null if none was tested. */
  readonly plan: Plan | null;
}

export async function verifyTrials(runs: VerificationRuns): Promise<Conclusion> {
  const { saved } = runs;
  const { outcome } = await runs.run(saved);
  const { pairs = [] } = outcome.record;
  const gaps = gapsIn(outcome);
  const own = scenarioOfTrials(saved);
  const orderCount = pairs.reduce((sum, pair) => sum + pair.orderCount, 0);
  const cannotOverlap = own === RACES && orderCount === 0 && !gaps.isUntested;
  runs.tried.push(
    cannotOverlap
      ? "the saved pair, whose requests have no point at which they could interleave"
      : `the saved plan: ${counted(orderCount, UNITS[own].trial)}`,
  );
  if (pairs.some(({ isSuspect }) => isSuspect)) {
    const violations = [...outcome.violations, ...warningsOf(outcome.record)];
    const found = failuresOf(runs.options.registry, saved, { outcome: { ...outcome, violations } });
    const failure = found.findLast(({ violation }) => isTrialCheck(violation.invariant));
    if (failure !== undefined) return { verdict: "still-fails", plan: saved, failure };
  }
  if (pairs.some(({ isAccepted }) => isAccepted)) return ACCEPTED;
  for (const { warning } of pairs) if (warning !== undefined) runs.notes.add(`Warning: ${warning}`);

  const same = await search(runs, own);
  if (same.end !== null) return same.end;
  // A saved fault point that no longer exists can be replaced by newly found ones. A saved race or redelivery
  // cannot.
  const hasCall = saved.trials?.pairs.every(({ fault }) => fault !== undefined && "at" in fault) === true;
  if (gaps.isUntested && (!hasCall || same.plan === null))
    return { verdict: "not-tested", reason: gaps.phrases.join("; ") };
  // Check for both races and partial failures: a lock that fixes a race may leak after a fault, and a
  // duplicate check may race.
  const other = await search(runs, own === RACES ? PARTIAL_FAILURES : RACES);
  if (other.end !== null) return other.end;
  return { verdict: "repaired", plan: gaps.phrases.length === 0 ? saved : (same.plan ?? saved) };
}

/**
 * The sorted operation names of a pair. A test of startup or of a killed job has no operation, and uses its
 * own name.
 */
function kindsOf(pair: TrialPair, { operations }: Pick<TrialCatalog, "operations">): string[] {
  const own = ownNameOf(pair);
  if (own !== undefined) return [`(${own})`];
  return [...new Set(operations.filter(({ id }) => pair.requests.includes(id)).map(({ f }) => f))].sort();
}

const kindsIn = (plan: Plan): string[] => [
  ...new Set(plan.trials?.pairs.flatMap((pair) => kindsOf(pair, plan))),
];

/** The seeds of the pairs that involve one of the finding's operations. */
function seedsOf({ saved, options, notes }: VerificationRuns, catalog: TrialCatalog): number[] {
  const own = kindsIn(saved);
  return catalog.pairs.flatMap(({ pair }, index) => {
    const kinds = kindsOf(pair, catalog);
    if (!kinds.some((kind) => own.includes(kind))) return [];
    if (catalog.scenario === scenarioOfTrials(saved) && kinds.join() === own.join()) return index + 1;
    const [id] =
      [...options.others].find(
        ([, plan]) => scenarioOfTrials(plan) === catalog.scenario && kindsIn(plan).join() === kinds.join(),
      ) ?? [];
    if (id === undefined) return index + 1;
    notes.add(
      `Left to the finding ${id}: ${TRIAL_SCENARIOS[catalog.scenario].subject} of ${kinds.join(" + ")}`,
    );
    return [];
  });
}

function thorough(catalog: TrialCatalog, seeds: readonly number[]): TrialCatalog {
  const pairs = catalog.pairs.map((each, index) =>
    seeds.includes(index + 1) ? { ...each, pair: { ...each.pair, isThorough: true } } : each,
  );
  return { ...catalog, pairs };
}

/** Whether a violation damages one of the same tables or columns as the finding, by the same rule. */
function sharesCause({ regression }: Plan, { cause = "" }: Violation): boolean {
  return splitCause(cause).some((part) => isCoveredBy(regression?.shape ?? [], part));
}

/**
 * Searches many pairs per run, and confirms each suspect with its own plan. Any failure of the finding's
 * operations counts. The scenario's other pairs come last, and count only if they fail with the finding's
 * cause.
 */
async function search(runs: VerificationRuns, scenario: TrialScenario): Promise<Search> {
  const { saved, options, notes, tried } = runs;
  const system = systemOf(options.registry, saved);
  const found = (await system.trials?.findPairs(saved.policy, scenario)) ?? "the system has no requests";
  const { subject: title } = TRIAL_SCENARIOS[scenario];
  if (typeof found === "string" || !("pairs" in found)) {
    notes.add(`No search for ${title}: ${typeof found === "string" ? found : found.failure}`);
    return { end: null, plan: null };
  }
  const ownSeeds = seedsOf(runs, found);
  const catalog = scenario === RACES ? thorough(found, ownSeeds) : found;
  const hasCause = scenario === scenarioOfTrials(saved) && saved.regression?.shape.some(isCauseText) === true;
  const otherSeeds = hasCause
    ? found.pairs.map((_, index) => index + 1).filter((seed) => !ownSeeds.includes(seed))
    : [];
  for (const note of catalog.notes) if (note.includes("ignored by the machine file")) notes.add(note);
  const subject = { system, policy: saved.policy };
  const waiting = [...ownSeeds, ...otherSeeds];
  const count = ownSeeds.length;
  const tested: TrialPair[] = [];
  let orderCount = 0;
  let end: Conclusion | null = null;

  const judge = async (seed: number, result: PairResult): Promise<Conclusion | null> => {
    if (!ownSeeds.includes(seed)) return confirm(seed, result, (each) => sharesCause(saved, each));
    orderCount += result.orderCount;
    if (result.isUntested !== true)
      tested.push(...catalog.pairs.slice(seed - 1, seed).map(({ pair }) => pair));
    if (result.warning !== undefined) notes.add(`Warning: ${result.warning}`);
    if (result.isAccepted === true) notes.add(`The machine file accepts other ${title} of these operations`);
    return confirm(seed, result, () => true);
  };

  const confirm = async (
    seed: number,
    result: PairResult,
    counts: (violation: Violation) => boolean,
  ): Promise<Conclusion | null> => {
    if (!result.isSuspect) return null;
    const plan = pairPlan(subject, catalog, seed, result.suspectTrial);
    const { outcome, failures } = await runs.run(plan);
    const failure = gapsIn(outcome).isUntested
      ? undefined
      : failures.find(({ violation }) => counts(violation));
    return failure === undefined ? null : { verdict: "still-fails", plan, failure };
  };

  while (waiting.length > 0 && end === null) {
    const pairs = waiting.slice(0, PAIRS_PER_RUN).flatMap((seed) => catalog.pairs[seed - 1] ?? []);
    const plan = searchPlan(subject, { ...catalog, pairs }, 1, pairs.length);
    const { record } = (await runs.run(plan, { afterPair: ({ isSuspect }) => !isSuspect })).outcome;
    if (record.pairs?.[0] === undefined) throw new Error("a search has tried none of its request pairs");
    for (const result of record.pairs) end ??= await judge(waiting.shift() as number, result);
  }
  const share = `${tested.length} of ${counted(count, UNITS[scenario].pair)}`;
  if (count > 0)
    tried.push(
      `${title}: ${counted(orderCount, UNITS[scenario].trial)}, ${UNITS[scenario].within} ${share} ${UNITS[scenario].scope}${end !== null && tested.length < count ? "; stopped at the first failure" : ""}`,
    );
  const otherCount = otherSeeds.length - waiting.length;
  if (otherCount > 0)
    tried.push(`the same cause on other routes: ${counted(otherCount, UNITS[scenario].pair)}`);
  const { routes = [] } = saved.regression ?? {};
  const rejected = hasCause ? routes.filter((name) => catalog.requests?.worked.includes(name) === false) : [];
  if (rejected.length > 0)
    end ??= {
      verdict: "not-tested",
      reason: `the finding also occurred in ${rejected.join(", ")}, which no longer succeeds`,
    };
  const plan = trialPlan(subject, catalog, saved.seed, { setup: catalog.setup, pairs: tested });
  return { end, plan: tested.length === 0 ? null : plan };
}
