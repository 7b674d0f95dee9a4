/** Collects the runs of a change and of its base commit, for each scenario and each policy or system. */
import { groupBy } from "../../../engine/kernel/collections.ts";
import { countSeeds } from "../../../engine/registry/job.ts";
import { trialCountsOf } from "../../trials/trial-tally.ts";
import { type Finding, rowFindings } from "../findings.ts";
import { emptyTally, type JobTally, mergeTallies } from "../tally.ts";
import { type CampaignDocument, type DocumentRow, expectationIn } from "./document.ts";
import { jobName } from "./paired-rows.ts";

/** The runs that `merge --base` adds to those of the reports. */
export interface ExtraRuns {
  /** The base commit's runs with the campaign's seeds. */
  readonly repeated: DocumentRow[];
  /**
   * The base commit's runs with the seeds that fail after the change. This sample is biased, so no rate
   * includes it.
   */
  readonly replayed: DocumentRow[];
  /** The runs of both commits with the same additional seeds. */
  readonly added: { readonly now: DocumentRow[]; readonly before: DocumentRow[] };
  /** For each job that the base commit could not run, the reason. Keyed by `jobName`. */
  readonly obstacles: Map<string, string>;
  /** The jobs of which a command ran out of time. */
  readonly cutShort: Set<string>;
  /**
   * The seeds whose variations were compared on both commits, with the evidence of a new bug if they showed
   * one.
   */
  readonly examined: { job: string; invariant: string; seed: number; proof: string | null }[];
  /** An estimate of the time budget that would decide the comparison, if this one did not. */
  decidingBudgetMs: number;
}

export const noExtraRuns = (): ExtraRuns => ({
  repeated: [],
  replayed: [],
  added: { now: [], before: [] },
  obstacles: new Map(),
  cutShort: new Set(),
  examined: [],
  decidingBudgetMs: 0,
});

export interface JobSample {
  readonly tally: JobTally;
  readonly failures: readonly Finding[];
}

export interface SamplePair {
  readonly now: JobSample;
  readonly before: JobSample;
}

export interface JobSamples extends SamplePair {
  /**
   * All known failures of the base commit, including those in runs that are not part of the sample `before`.
   */
  readonly baseFailures: readonly Finding[];
  /**
   * Unbiased, equally sized samples of runs from the changed commit and from its base commit. They can be
   * summed across scenarios.
   */
  readonly balanced: readonly SamplePair[];
  readonly examined: ExtraRuns["examined"];
  /** The parts of the samples in which the changed commit and its base commit ran exactly the same seeds. */
  readonly matched: readonly SamplePair[];
}

/** @returns the samples by `jobName` */
export function samplesOf(
  document: CampaignDocument,
  baseline: CampaignDocument | null,
  experiment: ExtraRuns,
): Map<string, JobSamples> {
  const { isStrict, seeds } = document.campaign;
  const byJob = (rows: readonly DocumentRow[]): ((row: DocumentRow) => DocumentRow[]) => {
    const groups = groupBy(rows, jobName);
    return (row) => groups.get(jobName(row)) ?? [];
  };
  const stored = byJob(baseline?.rows ?? []);
  const repeated = byJob(experiment.repeated);
  const replayed = byJob(experiment.replayed);
  const [addedNow, addedBefore] = [byJob(experiment.added.now), byJob(experiment.added.before)];
  const wasStrict = baseline?.campaign.isStrict ?? isStrict;
  const hasSameSeeds =
    wasStrict === isStrict &&
    baseline?.campaign.seeds.first === seeds.first &&
    baseline.campaign.seeds.last === seeds.last;
  /**
   * Pairs a report row with the base commit's row from the same round of runs. The seed count identifies the
   * round, since it differs for every round.
   */
  const match = (now: DocumentRow, candidates: readonly DocumentRow[]): SamplePair[] => {
    const before = candidates.find(
      ({ isComplete, tally }) => isComplete && tally.seedCount === now.tally.seedCount,
    );
    return before && now.isComplete
      ? [{ now: sampleOf([now], isStrict), before: sampleOf([before], isStrict) }]
      : [];
  };
  return new Map(
    document.rows.map((row) => {
      const ofReports = { now: sampleOf([row], isStrict), before: sampleOf(stored(row), wasStrict) };
      const added = { now: sampleOf(addedNow(row), isStrict), before: sampleOf(addedBefore(row), isStrict) };
      // If the base commit was run again, use those runs instead of the stored baseline report's. The two may
      // have the same seeds, which must not count twice.
      const before =
        repeated(row).length > 0
          ? sampleOf([...repeated(row), ...addedBefore(row)], isStrict)
          : ofReports.before;
      // For the seeds that were just run on the base commit, use those results instead of the stored baseline
      // report's, which may be outdated.
      const wasRepeated = ({ seed }: Finding): boolean =>
        repeated(row).some(
          ({ isComplete, tally }) =>
            isComplete &&
            (trialCountsOf(tally) !== undefined ||
              (seed >= seeds.first && seed < seeds.first + tally.seedCount)),
        );
      const samples: JobSamples = {
        now: sampleOf([row, ...addedNow(row)], isStrict),
        before,
        baseFailures: [
          ...before.failures,
          ...ofReports.before.failures.filter((each) => !wasRepeated(each)),
          ...sampleOf(replayed(row), isStrict).failures,
        ],
        examined: experiment.examined.filter(({ job }) => job === jobName(row)),
        matched: [
          ...(row.tally.seedCount === countSeeds(seeds)
            ? match(row, [...repeated(row), ...(hasSameSeeds ? stored(row) : [])])
            : []),
          ...addedNow(row).flatMap((round) => match(round, addedBefore(row))),
        ],
        balanced: [ofReports, added].filter(
          (pair) => pair.now.tally.seedCount === pair.before.tally.seedCount,
        ),
      };
      return [jobName(row), samples];
    }),
  );
}

function sampleOf(rows: readonly DocumentRow[], isStrict: boolean): JobSample {
  const [first] = rows;
  if (first === undefined) return { tally: emptyTally, failures: [] };
  const tally = rows.map((row) => row.tally).reduce(mergeTallies);
  const findings = rowFindings({ ...first, tally }, expectationIn(first, isStrict), "whole");
  return { tally, failures: findings.filter(({ isExpected }) => !isExpected) };
}
