import { checkSummary } from "../../trials/built-in-checks.ts";
import { groupBy } from "../../../engine/kernel/collections.ts";
import { placesOf } from "../failure-places.ts";
import { isTrialCheck } from "../../trials/trials.ts";
import { OWED_BY_ALL, trialCauseOf } from "../finding-causes.ts";
import {
  damageIdentities,
  type FindingGroup,
  groupFindings,
  identitiesOf,
  isKnownIn,
} from "../finding-groups.ts";
import type { Finding } from "../findings.ts";
import { type CampaignDocument, documentFindings } from "./document.ts";
import { type DroppedCheck, droppedChecks, guaranteesOf } from "./dropped-checks.ts";
import { judgeFailure, type Judgement } from "./judge-failure.ts";
import { jobName } from "./paired-rows.ts";
import { hasFewerMonitors, wasChecked } from "./row-checks.ts";
import { emptyExperiment, type Experiment, type JobSamples, samplesOf } from "./samples.ts";
import { type Shift, shiftsIn } from "./shifted.ts";
import { type Silenced, silencedIn } from "./silenced.ts";

/** A campaign compared with its base: an earlier report, runs of the base commit, or both. */
export interface BaselineComparison {
  /** Failures that the base does not have in that place, or has less often or less badly. They fail a build. */
  readonly news: readonly Finding[];
  /** The other failures. */
  readonly known: readonly Finding[];
  /** Findings of the earlier report that are gone, although their scenario and subject ran again. */
  readonly vanished: readonly Finding[];
  readonly dropped: readonly DroppedCheck[];
  /** What happened in the runs of the earlier report, and no longer does. */
  readonly silenced: readonly Silenced[];
  /** What there is clearly more or less of than in these runs, the clearest first. */
  readonly shifts: readonly Shift[];
  /** Whether the earlier report knows a finding only by its routes, so that it may hide a new cause. */
  readonly isKnownByRoute?: boolean;
  /** The earlier report. */
  readonly baseline?: CampaignDocument;
  /** Whether anything was there to compare with. */
  readonly isCompared?: boolean;
}

/** @param baseline null if there is none; without an experiment, all findings are then new */
export function compareWith(
  document: CampaignDocument,
  baseline: CampaignDocument | null,
  experiment?: Experiment,
): BaselineComparison {
  if (baseline === null && experiment === undefined)
    return {
      news: unexpected(document),
      known: [],
      vanished: [],
      dropped: [],
      silenced: [],
      shifts: [],
      isCompared: false,
    };
  const judged = judgeFailures(document, baseline, experiment ?? emptyExperiment());
  const failures = (isKnown: boolean): Finding[] =>
    judged
      .filter(({ verdict }) => (verdict === "known") === isKnown)
      .map(({ failure, reason }) => ({ ...failure, comparison: reason }));
  const earlier = baseline ?? { ...document, rows: experiment?.repeated ?? [], diagnoses: undefined };
  const known = failures(true);
  const causes = new Set(
    [earlier, { ...document, rows: experiment?.repeated ?? [] }]
      .flatMap(unexpected)
      .flatMap(damageIdentities),
  );
  const isKnownByRoute = known.some(
    (finding) =>
      trialCauseOf(finding) !== undefined && !damageIdentities(finding).every((each) => causes.has(each)),
  );
  return {
    news: failures(false),
    known,
    // A cause has one example, so nothing shows whether the other routes of such a report still fail.
    vanished: vanishedIn(document, earlier).filter(({ name }) => !isKnownByRoute || !isTrialCheck(name)),
    dropped: droppedChecks(document, earlier),
    silenced: silencedIn(document, earlier),
    shifts: shiftsIn(document, earlier),
    ...(baseline !== null && { baseline }),
    ...(isKnownByRoute && { isKnownByRoute }),
    isCompared: true,
  };
}

export interface JudgedFailure extends Judgement {
  readonly failure: Finding;
}

export function judgeFailures(
  document: CampaignDocument,
  baseline: CampaignDocument | null,
  experiment: Experiment,
): JudgedFailure[] {
  const samples = samplesOf(document, baseline, experiment);
  const samplesFor = (job: Pick<Finding, "scenario" | "policy">): JobSamples =>
    samples.get(jobName(job)) as JobSamples;
  const subjects = new Map(
    [...groupBy(document.rows, ({ policy }) => policy)].map(([policy, rows]) => [
      policy,
      rows.map(samplesFor),
    ]),
  );
  const fingerprints = new Set(
    [...samples.values()]
      .flatMap(({ baseFailures }) => baseFailures)
      .flatMap((each) => lastingIdentities(each, document)),
  );
  return unexpected(document).map((failure) => {
    if (failure.kind === "untested")
      return {
        failure,
        verdict: "absent",
        reason: "a missing test fails whatever the base does",
        needsRuns: false,
      };
    const judgement = judgeFailure(failure, samplesFor(failure), {
      scenarios: subjects.get(failure.policy) ?? [],
      hasFingerprint: isKnownIn(fingerprints, failure),
    });
    const obstacle = experiment.obstacles.get(jobName(failure));
    return {
      failure,
      ...judgement,
      ...(obstacle !== undefined && { reason: `${judgement.reason}; ${obstacle}` }),
    };
  });
}

/** The earlier failures that no longer occur, although their scenario ran to its end and still checks for them. */
function vanishedIn(document: CampaignDocument, earlier: CampaignDocument): Finding[] {
  const identities = new Set(unexpected(document).flatMap(identitiesOf).flat());
  const rows = new Map(document.rows.map((row) => [jobName(row), row]));
  const earlierRows = new Map(earlier.rows.map((row) => [jobName(row), row]));
  return unexpected(earlier).filter((finding) => {
    const { kind, name } = finding;
    const row = rows.get(jobName(finding));
    if (row?.isComplete !== true) return false;
    // An invariant keeps its name at a lower level, but may check less.
    const checksLess = hasFewerMonitors(row, earlierRows.get(jobName(finding)) ?? row);
    if (kind === "violation" && (checksLess || !wasChecked(row, name))) return false;
    const isChecked = (kind !== "violation" && kind !== "bound") || guaranteesOf(row).includes(name);
    return isChecked && !lastingIdentities(finding, document).some((each) => identities.has(each));
  });
}

function unexpected(document: CampaignDocument): Finding[] {
  return documentFindings(document).filter(({ isExpected }) => !isExpected);
}

/** The places in which a report has failures. */
export function knownIn(baseline: CampaignDocument | null): ReadonlySet<string> {
  return placesOf(baseline === null ? [] : unexpected(baseline));
}

/**
 * The requests in the certificate of a service change with the seed, so they do not tell its bugs apart. The message of an error
 * does, and so does the cause that a built-in check names.
 */
function lastingIdentities(finding: Finding, { rows }: CampaignDocument): string[] {
  const { name, policy, violation } = finding;
  const isOfServices = rows.some((row) => row.policy === policy && row.tally.tested !== undefined);
  const isIncidental =
    isOfServices && violation !== null && checkSummary(name) === undefined && !OWED_BY_ALL.has(name);
  return damageIdentities(isIncidental ? { ...finding, shape: null } : finding);
}

/** The result of a comparison, with one entry for each defect. */
export interface ComparedGroups {
  /** Groups with something new. They contain only the new findings. */
  readonly news: readonly FindingGroup[];
  /** Groups in which everything was known. */
  readonly known: readonly FindingGroup[];
  /** Groups of which nothing is left. */
  readonly vanished: readonly FindingGroup[];
}

export function groupCompared({
  news,
  known,
  vanished,
}: Pick<BaselineComparison, keyof ComparedGroups>): ComparedGroups {
  const present = [...news, ...known];
  const fresh = groupFindings(news, present);
  const old = groupFindings(known, present);
  const without = (groups: readonly FindingGroup[], others: readonly FindingGroup[]): FindingGroup[] => {
    const ids = new Set(others.map(({ id }) => id));
    return groups.filter(({ id }) => !ids.has(id));
  };
  return {
    news: fresh,
    known: without(old, fresh),
    vanished: without(groupFindings(vanished, [...present, ...vanished]), [...fresh, ...old]),
  };
}
