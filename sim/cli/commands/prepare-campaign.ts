import { existsSync, statSync } from "node:fs";
import { visible } from "../../report/text/visible.ts";
import { isPolicyFile } from "../../contract/policy-file.ts";
import type { Scenario } from "../../plan/scenario/scenario.ts";
import { findPolicy, type Registry } from "../../registry/registry.ts";
import { type CliContext, printLines } from "../context.ts";
import { faultRemarks } from "../fault-remarks.ts";
import { requireNames } from "../known.ts";
import { createRecordings } from "../recordings.ts";
import { requireInvariantFiles } from "../require-invariant.ts";
import { scenarioFiles } from "../scenario-files.ts";
import { UsageError } from "../usage-error.ts";
import { namedVariants, registryFor, systemPolicies } from "../user-policies.ts";
import { type GivenReleases, releaseRemarks, withGivenReleases } from "../user-releases.ts";
import { campaignJobs, type FileJob } from "./campaign-jobs.ts";

/** Selects what runs. */
export interface JobFlags {
  /** The user's system file, and which of its variants: `policy` may name them as well. */
  readonly system?: string;
  readonly variant?: readonly string[];
  readonly policy?: readonly string[];
  /** The user's invariant files. */
  readonly invariant?: readonly string[];
  readonly tag?: readonly string[];
  readonly strategy?: string;
  readonly release?: GivenReleases;
}

export interface PreparedCampaign {
  readonly jobs: readonly FileJob[];
  readonly registry: Registry;
  readonly invariantFiles: readonly string[];
}

/**
 * Loads everything that the command line names. Throws a UsageError with all that is wrong.
 *
 * @param usual the policies to run if neither the command line nor a scenario names any
 */
export async function prepareCampaign(
  { process }: CliContext,
  flags: JobFlags,
  words: readonly string[],
  usual?: readonly string[],
): Promise<PreparedCampaign> {
  const { stderr } = process;
  const cwd = process.cwd();
  const invariantFiles = requireInvariantFiles(flags.invariant ?? [], cwd);
  const { system } = flags;
  const named = namedVariants(flags);
  const policies = system === undefined ? named : await systemPolicies(system, named, cwd);
  const recordings = createRecordings();
  const drawn: FileJob[] = [];
  const { strategy, release } = flags;
  const found = campaignJobs(scenarioFiles(words, cwd), policies, cwd, flags.tag, usual);
  const scenarios = withGivenReleases(
    found.map((job) => job.scenario),
    release,
    cwd,
  );
  for (const [index, job] of found.entries()) {
    const scenario = await recordings.complete(scenarios[index] as Scenario, job.file);
    drawn.push({
      ...job,
      scenario: strategy === undefined ? scenario : { ...scenario, strategy },
      ...(strategy !== undefined && { strategy }),
      invariantFiles,
    });
  }
  printLines(stderr, recordings.remarks());
  if (words.length > 0) printLines(stderr, releaseRemarks(scenarios));
  const registry = await registryFor(
    drawn.map(({ policy }) => policy),
    {
      invariants: [...drawn.flatMap(({ scenario }) => scenario.invariants ?? []), ...invariantFiles],
      releases: drawn.map(({ scenario }) => scenario.releases),
    },
  );
  const jobs = drawn.map((job): FileJob => {
    const name = findPolicy(registry.systems, job.policy)?.system.name;
    return name !== undefined && isPolicyFile(name) ? { ...job, system: name } : job;
  });
  requireNames(
    jobs.flatMap((job) => (job.system === undefined ? [] : [job.file])),
    registry,
  );
  printLines(stderr, faultRemarks(registry, jobs));
  return { jobs, registry, invariantFiles };
}

/** Reports a path that cannot be a folder before the first run. */
export function requireFolder(flag: string, path: string): void {
  if (!existsSync(path) || statSync(path).isDirectory()) return;
  throw new UsageError([visible(`${flag} ${path}: expected a folder, and this is a file`)]);
}
