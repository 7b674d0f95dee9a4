/**
 * Saves one plan for each finding of a campaign, whatever its kind and its system, in the folder that
 * `verify` reads.
 */
import { basename, join } from "node:path";
import type { CampaignDocument, KeptPlan } from "../../../../campaign/search/document/document.ts";
import {
  type FindingGroup,
  groupFindings,
  groupFailures,
} from "../../../../campaign/search/finding-groups.ts";
import type { Finding } from "../../../../campaign/search/findings.ts";
import {
  failedStore,
  findingStore,
  keepPage,
  type PlanStore,
} from "../../../../campaign/search/plan-store.ts";
import type { Plan } from "../../../../engine/contract/plan.ts";
import { tryOr } from "../../../../engine/kernel/try-or.ts";
import { readPlan } from "../../../../engine/plan/load/load-file.ts";
import { GUIDED } from "../../../../engine/plan/strategy.ts";
import { type Job, originOf, seedsOfShard } from "../../../../engine/registry/job.ts";
import { asRegression } from "../../../../engine/regressions/regressions.ts";
import {
  errorKindOf,
  type FailingPlan,
  otherFailure,
  savedFailureOf,
  withUnshrunkFailure,
} from "../../../../engine/failure/failure.ts";
import { printLines } from "../../../context.ts";
import { knownNames } from "../../../known.ts";
import { writeProblem } from "../../../write-problem.ts";
import { shortHash } from "../../../../engine/files/short-hash.ts";
import type { FailingPlanOf } from "../run-types.ts";

/** The settings of a campaign on which some of its findings depend. */
export interface CampaignSettings extends Partial<Pick<CampaignDocument["campaign"], "seeds" | "shard">> {
  readonly runLimitMs?: number | undefined;
}

/** Records a campaign's finding in the plan that shows it. */
export function withFinding(
  plan: Plan,
  { kind: found, name, shape, summary, violation, seedsRun }: Finding,
  job: Job & { readonly file: string },
  { seeds, shard, runLimitMs }: CampaignSettings,
): FailingPlan | null {
  if (found === "untested") return null;
  const kind = found === "error" ? errorKindOf(name) : found;
  const other = otherFailure(plan.policy, kind, name, summary, shape?.[0] ?? name);
  const fingerprint = { ...other.fingerprint, ...(shape && { shape }) };
  // A guided search derives its plans from earlier runs, so running its seeds again would not measure the
  // same plans.
  const { first } = (seeds && shard ? seedsOfShard(seeds, shard) : seeds) ?? {};
  const hasSeeds = kind === "bound" && first !== undefined && job.scenario.strategy !== GUIDED;
  const origin = {
    ...originOf(job),
    ...(hasSeeds && { seeds: { first, last: first + seedsRun - 1 } }),
    ...(name === "RunTooLong" && runLimitMs !== undefined && { runLimitMs }),
  };
  return withUnshrunkFailure(plan, { kind, fingerprint, violation: violation ?? other.violation }, origin);
}

/**
 * Writes `ID.plan.json` for each finding that fails the campaign, and a copy of each regression and corpus
 * plan that fails it. Returns the files by id. Prints an error message if a file cannot be written.
 */
export function keepFindings(
  stderr: NodeJS.WriteStream,
  reports: string,
  {
    findings,
    failingPlanOf,
  }: { readonly findings: readonly Finding[]; readonly failingPlanOf: FailingPlanOf },
  keptPlans: readonly KeptPlan[] = [],
): ReadonlyMap<string, string> {
  const store = findingStore(reports);
  const files = new Map<string, string>();
  try {
    for (const group of groupFailures(findings)) {
      const plan = failingPlanOf(group.finding);
      if (plan === null) continue;
      files.set(group.id, keepFinding(store, group.id, plan));
      if (plan.trials === undefined && plan.failure.kind !== "bound")
        keepFailed(reports, group, failingPlanOf);
    }
    for (const { from, file } of keptPlans) {
      const loaded = readPlan(file, knownNames);
      // A regression that is expected to fail, and no longer does, shows no bug to fix.
      if (!loaded.ok || loaded.value.regression?.expected === "fails") continue;
      const id = `${from}-${basename(file).replace(/(?:\.plan)?\.json$/i, "")}`;
      files.set(id, keepPlan(store, id, loaded.value));
    }
  } catch (error) {
    printLines(stderr, [writeProblem(store.folder, error)]);
  }
  return files;
}

export interface EarlyFindings {
  /** Saves the plan of each failure whose cause has none from this command yet. */
  keep(plans: { readonly findings: readonly Finding[]; readonly failingPlanOf: FailingPlanOf }): void;
  /**
   * Removes the plans of failures that the final report merged into another finding, or left out.
   *
   * @param final the result of `keepFindings`
   */
  settle(final: ReadonlyMap<string, string>): void;
}

/** Saves findings while the campaign runs, so that a killed command leaves their plans for `verify`. */
export function earlyFindings(reports: string): EarlyFindings {
  const store = findingStore(reports);
  const seen = new Set<string>();
  const added = new Map<string, string>();
  return {
    keep({ findings, failingPlanOf }) {
      // A bound is judged on all seeds, so its plan has to wait for the end.
      const failures = findings.filter(({ isExpected, kind }) => !isExpected && kind !== "bound");
      const groups = groupFindings(failures);
      for (const { id, finding } of groups.filter((group) => !seen.has(group.id))) {
        const [plan, name] = [failingPlanOf(finding), `${id}.plan.json`];
        if (plan === null) continue;
        seen.add(id);
        const isNew = !store.has(name);
        // `keepFindings` reports a folder that cannot be written.
        const file = tryOr(() => keepFinding(store, id, plan), null);
        if (isNew && file !== null) added.set(id, file);
      }
    },
    settle(final) {
      // If no plan could be written at the end, the early plans are all that the user has.
      if (final.size === 0) return;
      for (const [id, file] of added) if (!final.has(id)) tryOr(() => store.remove(file), undefined);
    },
  };
}

/** @returns the path of the plan */
function keepFinding(store: PlanStore, id: string, plan: FailingPlan): string {
  setAside(store, id, plan);
  return keepPlan(store, id, asRegression(plan, "passes"));
}

function keepPlan(store: PlanStore, id: string, plan: Plan): string {
  const file = store.keep(`${id}.plan.json`, plan);
  keepPage(file, null);
  return file;
}

/**
 * Two bugs can have the same id, because it describes their symptom. So if the saved finding comes from
 * another search than the new one, it stays a finding of its own, named `ID.SEARCH.plan.json`.
 */
function setAside(store: PlanStore, id: string, next: Plan): void {
  const saved = readPlan(join(store.folder, `${id}.plan.json`), knownNames);
  if (saved.ok && searchOf(saved.value) !== searchOf(next))
    store.keep(`${id}.${searchOf(saved.value)}.plan.json`, saved.value);
  store.remove(join(store.folder, `${id}.${searchOf(next)}.plan.json`));
}

/** A hash of what a campaign searched: the policy, the scenario as it was then, and for a bound its seeds. */
function searchOf(plan: Plan): string {
  const { digest, seeds } = savedFailureOf(plan)?.origin ?? {};
  return shortHash(JSON.stringify([plan.policy, plan.scenario, digest, seeds]));
}

/** The most plans that one campaign saves for a finding. */
const FAILED_PLANS_MAX = 20;

/**
 * Saves the plans that showed a finding: the example, then the first seed of each scenario and symptom, then
 * further seeds.
 */
function keepFailed(reports: string, { id, finding, findings }: FindingGroup, planOf: FailingPlanOf): void {
  const others = findings.filter((each) => each !== finding && each.routes === undefined);
  const later = [finding, ...others].flatMap((each) =>
    (each.seeds?.slice(1) ?? []).map((seed) => ({ ...each, seed })),
  );
  for (const each of [finding, ...others, ...later].slice(0, FAILED_PLANS_MAX)) {
    const plan = planOf(each);
    if (plan !== null) failedStore(reports).keep(`${id}.${searchOf(plan)}-${plan.seed}.plan.json`, plan);
  }
}
