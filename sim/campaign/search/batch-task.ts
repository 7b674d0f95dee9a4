import type { Job, SeedRange } from "../../engine/registry/job.ts";
import type { Generation } from "./guided/guide.ts";
import { isInPlaces } from "./failure-places.ts";
import { type IsExpected, rowFindings } from "./findings.ts";
import type { JobTally } from "./tally.ts";

/** Some seeds of a job, which run in one go. */
export interface BatchTask {
  readonly job: Job;
  readonly seeds: SeedRange;
  /** If the job is guided: what its seeds learn from. */
  readonly generations?: readonly Generation[] | undefined;
  /** All seeds of the campaign. */
  readonly campaign: SeedRange;
  /** Whether an earlier job of the campaign has the same subject. */
  readonly isLaterJob?: boolean | undefined;
  /** The number of the slot in which the batch runs, from 0. */
  readonly slot: number;
  /** Any violation is a failure, whatever the subject promises. */
  readonly isStrict: boolean;
  /** The places where a baseline fails. Failures there do not stop a campaign, since only their final rate can be judged. */
  readonly known?: ReadonlySet<string> | undefined;
  /** The first failure ends the campaign. */
  readonly failsFast?: boolean | undefined;
  /** The campaign has a time budget, or a limit of failures. */
  readonly mayEndEarly?: boolean | undefined;
  /** After this much real time the batch ends with the present seed. */
  readonly budgetMs: number;
}

export interface BatchResult {
  readonly tally: JobTally;
  /** The time for drawing, running and checking, without repeated runs. */
  readonly busyMs: number;
  /** False if the batch ended before its last seed, because it was stopped or its time was over. */
  readonly isComplete: boolean;
  /** The seeds with an unexpected problem. */
  readonly failedSeeds: readonly number[];
}

/** Whether the tally of a seed has a problem that is neither expected nor known. */
export function hasFailed(
  { job, known = new Set() }: Pick<BatchTask, "job" | "known">,
  tally: JobTally,
  isExpected: IsExpected,
): boolean {
  const { scenario, policy } = job;
  const { errors, mismatches, violations, excused, gates } = tally;
  if (errors.length + mismatches.length + violations.length + excused.length + gates.length === 0) {
    return false;
  }
  const { replication } = scenario.cluster;
  const row = { scenario: scenario.name, policy, replication, tally, isComplete: true };
  return rowFindings(row, isExpected).some((finding) => !finding.isExpected && !isInPlaces(known, finding));
}
