/** Decides whether reports belong to the same campaign and, if not, describes the difference. */
import { subjectName } from "../../../engine/contract/subject.ts";
import { type Scenario, SCENARIO_SETS } from "../../../engine/plan/scenario/scenario.ts";
import type { Job, SeedRange } from "../../../engine/registry/job.ts";
import { shortHash } from "../../../engine/files/short-hash.ts";

/** A scenario and policy, with a digest of the scenario's whole content. */
export interface JobIdentity {
  readonly scenario: string;
  readonly policy: string;
  readonly digest: string;
}

interface CampaignIdentity {
  readonly identity: string;
  readonly jobs: readonly JobIdentity[];
}

/** @param seeds null for the `hunt` command, whose search has no last seed */
export function identify(jobs: readonly Job[], seeds: SeedRange | null, isStrict: boolean): CampaignIdentity {
  const plain = jobs.map(({ scenario, policy }) => ({ scenario: contentOf(scenario), policy }));
  return {
    identity: shortHash(JSON.stringify({ jobs: plain, seeds, isStrict }), 32),
    jobs: plain.map(({ scenario, policy }) => ({
      scenario: scenario.name,
      policy,
      digest: shortHash(JSON.stringify(scenario), 8),
    })),
  };
}

/**
 * Removes the tags that only assign a built-in scenario to a scenario set. They do not affect its runs, so a
 * `hunt` command should still resume after they change.
 */
function contentOf({ isShipped, ...scenario }: Scenario): Scenario {
  if (isShipped !== true) return scenario;
  return { ...scenario, tags: scenario.tags.filter((tag) => !Object.hasOwn(SCENARIO_SETS, tag)) };
}

interface Campaign {
  readonly jobs?: readonly JobIdentity[];
  readonly seeds: SeedRange;
  readonly isStrict: boolean;
}

/** Briefly describes how the second campaign differs from the first. */
export function differenceOf(one: Campaign, other: Campaign): string {
  const difference = jobDifference(one.jobs ?? [], other.jobs ?? []);
  if (difference !== null) return difference;
  if (one.isStrict !== other.isStrict) return `${other.isStrict ? "with" : "without"} --strict`;
  const [seeds, others] = [rangeText(one.seeds), rangeText(other.seeds)];
  if (seeds === others) return "other scenarios or policies";
  return `seeds ${others}, not ${seeds}; \`--seeds TEXT:N\` draws the same on every machine`;
}

function jobDifference(ones: readonly JobIdentity[], others: readonly JobIdentity[]): string | null {
  const changed = others.find(({ scenario, digest }) =>
    ones.some((job) => job.scenario === scenario && job.digest !== digest),
  );
  if (changed !== undefined) return `the scenario ${changed.scenario} is not the same`;
  const added = others.find((job) => !ones.some((one) => isSameJob(one, job)));
  if (added !== undefined) return `it also has ${jobText(added)}`;
  const removed = ones.find((job) => !others.some((other) => isSameJob(other, job)));
  return removed === undefined ? null : `it does not have ${jobText(removed)}`;
}

function isSameJob(one: JobIdentity, other: JobIdentity): boolean {
  return one.scenario === other.scenario && one.policy === other.policy;
}

function jobText({ scenario, policy }: JobIdentity): string {
  return `${scenario} under ${subjectName(policy)}`;
}

function rangeText({ first, last }: SeedRange): string {
  return `${first}..${last}`;
}
