/**
 * The report of a campaign or of a part of it, as plain JSON. It is written to a file, merged with the other
 * parts, compared with an earlier one, and rendered in all formats for build servers.
 */
import type { Invariant } from "../../../engine/contract/invariant.ts";
import type { MonitorLevel } from "../../../engine/contract/monitor-level.ts";
import { type IsExpected, type Finding, rowFindings, untestedFindings } from "../findings.ts";
import { adaptedScenario } from "../../../engine/registry/adapted-scenario.ts";
import { findSubject } from "../../../engine/registry/registry.ts";
import type { Job, SeedRange, Shard } from "../../../engine/registry/job.ts";
import type { System } from "../../../engine/contract/system.ts";
import { reachableIn } from "../reachable.ts";
import type { CampaignReport, CampaignRow, StoppedBy } from "../ledger.ts";
import { identify, type JobIdentity } from "./identity.ts";
import { checkedIn } from "../../trials/trials.ts";
import type { FaultCounts, RaceCounts } from "../../trials/trial-tally.ts";
import { type Diagnosis, diagnosisOf } from "../diagnosis.ts";

export const DOCUMENT_KIND = "cache-sim campaign";
export const DOCUMENT_VERSION = 1;

export interface CampaignDocument {
  readonly kind: typeof DOCUMENT_KIND;
  readonly version: typeof DOCUMENT_VERSION;
  readonly campaign: {
    /** Equal for campaigns that run the same scenarios under the same subjects with the same seeds. */
    readonly identity: string;
    /** Says what differs between two campaigns. Earlier reports do not have it. */
    readonly jobs?: readonly JobIdentity[];
    readonly seeds: SeedRange;
    readonly isStrict: boolean;
    /** Which part of the campaign this is. Null for the whole. */
    readonly shard: Shard | null;
  };
  readonly isComplete: boolean;
  readonly stoppedBy: StoppedBy | null;
  /** In a merged report: the shards that have no report. */
  readonly missingShards?: readonly number[] | undefined;
  readonly regressions: RegressionCounts;
  /** The regressions and plans of the corpus that fail the campaign. */
  readonly keptPlans: readonly KeptPlan[];
  readonly rows: readonly DocumentRow[];
  /** Of the findings and warnings of services. Like timings, they depend on the machine. */
  readonly diagnoses?: readonly Diagnosis[] | undefined;
  /** For programs that read the report. They are computed from the rows whenever a document is written. */
  readonly findings?: readonly ListedFinding[];
  readonly warnings?: readonly ListedWarning[];
  readonly tested?: readonly ListedTested[];
  /** Everything that depends on the machine and its load. */
  readonly timings: {
    readonly workers: number;
    readonly elapsedMs: number;
    readonly busyMs: readonly number[];
  };
}

export interface DocumentRow extends CampaignRow {
  /** The path of the scenario, as commands name it. */
  readonly file: string;
  /** The invariants whose violation is a failure. Violations of all others are measurements. */
  readonly mustHold: readonly string[];
  /** The level of checks, whether a flag, the scenario or the default set it. Absent if the system has no levels. */
  readonly monitorLevel?: MonitorLevel | undefined;
  /** For services, whose runs count no checks: the invariants of the system that the scenario selects. */
  readonly invariants?: readonly string[] | undefined;
  /** Everything that can occur in the runs, as the features of `Behaviour`. */
  readonly reachable: readonly string[];
}

/** One defect, as far as a campaign can tell, with all seeds and scenarios in which it shows. */
export interface ListedFinding extends Pick<Finding, "kind" | "name" | "policy" | "shape" | "seedCount"> {
  readonly id: string;
  readonly scenarios: readonly string[];
  /** Every route on which trials found it. */
  readonly routes?: readonly string[];
  /** The example to look at: its scenario, with the lowest seed. */
  readonly scenario: string;
  readonly seed: number;
  readonly summary: string;
  readonly isKnown: boolean;
  /** Why it is new or known in each scenario. */
  readonly comparisons?: readonly string[];
  /** The command that replays the example. */
  readonly replay: string;
  /** The subjects under which it shows. */
  readonly policies?: readonly string[];
  /** The ways in which it shows. */
  readonly fingerprints?: readonly ListedFingerprint[];
  /** Its story, and its line. */
  readonly diagnosis?: Diagnosis | undefined;
}

/** What a built-in check of programs warns of. */
export type ListedWarning = Pick<
  ListedFinding,
  "name" | "policy" | "summary" | "seedCount" | "scenario" | "seed" | "replay" | "diagnosis"
>;

/** What a campaign has tested of a system of services, or of one of its variants. */
export interface ListedTested {
  readonly policy: string;
  /** How many operations there are, and how many of them succeeded at least once. */
  readonly operationCount: number;
  readonly workedCount: number;
  /** The others, if there are any: those that always failed, and those that no run sent. */
  readonly neverWorked?: readonly string[] | undefined;
  readonly neverSent?: readonly string[] | undefined;
  /** The same counts of those that were seen to write. */
  readonly writeCount: number;
  readonly workedWriteCount: number;
  /** How many writes were in a judged trial, and the labels of the others. Absent if no search ran. */
  readonly searchedWriteCount?: number | undefined;
  readonly notSearched?: readonly string[] | undefined;
  /** Kinds of bugs. */
  readonly lookedFor: readonly string[];
  readonly notLookedFor: readonly string[];
  /** How many pairs of requests and overlapping orders the search for races has tried, of how many. */
  readonly races?: Omit<RaceCounts, "ordersExpected"> | undefined;
  /** The same for partial failures: places, faults, and the table of requests against faults. */
  readonly faults?: Omit<FaultCounts, "ordersExpected"> | undefined;
  /** The same for scale-out, whose pairs are sequences of requests. */
  readonly scaleOut?: Omit<RaceCounts, "ordersExpected"> | undefined;
  /** The user's own, which may look for any kind. */
  readonly invariants: readonly string[];
}

/** One way in which a defect shows, with the seed whose certificate has the fewest operations. */
export interface ListedFingerprint extends Pick<
  ListedFinding,
  "id" | "name" | "policy" | "shape" | "seedCount" | "scenario" | "seed"
> {}

export interface RegressionCounts {
  readonly replayed: number;
  /** The names of the plans with an unexpected result. */
  readonly wrong: readonly string[];
}

/** A plan of an earlier failure whose replay had an unexpected result. */
export interface KeptPlan {
  readonly from: "regressions" | "corpus";
  /** The path, as commands name it. */
  readonly file: string;
  readonly summary: string;
}

/** A job and the path of its scenario. */
export interface NamedJob extends Job {
  readonly file: string;
}

export interface DocumentOptions {
  readonly jobs: readonly NamedJob[];
  readonly isStrict: boolean;
  /** A hunt has no last seed. Its parts belong together, whatever seeds they have come to. */
  readonly isHunt?: boolean;
  readonly shard: Shard | null;
  readonly regressions: RegressionCounts;
  readonly keptPlans: readonly KeptPlan[];
  /** All known invariants, apart from those of the systems. */
  readonly invariants: readonly Pick<Invariant, "name" | "isInternal">[];
  readonly isExpected: IsExpected;
  readonly systems: readonly System[];
}

export function documentOf(report: CampaignReport, options: DocumentOptions): CampaignDocument {
  const { jobs, isStrict, isHunt = false, shard, regressions, keptPlans, invariants, isExpected } = options;
  const { seeds } = report;
  const fileOf = new Map(jobs.map(({ scenario, file }) => [scenario.name, file]));
  const reachableOf = ({ scenario, policy }: CampaignRow): string[] => {
    const job = jobs.find((each) => each.scenario.name === scenario && each.policy === policy);
    const found = findSubject(options.systems, policy);
    return job === undefined || job.trials !== undefined || found === undefined
      ? []
      : reachableIn(job, found);
  };
  const mustHold = ({ scenario, policy, replication, tally }: CampaignRow): string[] => {
    const own = findSubject(options.systems, policy)?.system.invariants ?? [];
    const ran = new Set([...(tally.evidence?.guarantees ?? []), ...tally.violations].map(({ name }) => name));
    const names = new Set(
      [...invariants, ...own].flatMap(({ name, isInternal }) =>
        isInternal !== true || ran.has(name) ? name : [],
      ),
    );
    const hasTrials = jobs.some((job) => job.scenario.name === scenario && job.trials !== undefined);
    return checkedIn(hasTrials ? scenario : null, [...names]).filter(
      (name) => !isExpected(policy, name, replication),
    );
  };
  return {
    kind: DOCUMENT_KIND,
    version: DOCUMENT_VERSION,
    campaign: { ...identify(jobs, isHunt ? null : seeds, isStrict), seeds, isStrict, shard },
    isComplete: report.isComplete,
    stoppedBy: report.stoppedBy,
    regressions,
    keptPlans,
    rows: report.rows.map((row) => ({
      ...row,
      file: fileOf.get(row.scenario) ?? row.scenario,
      reachable: reachableOf(row),
      mustHold: mustHold(row),
      ...plannedChecks(row, options),
    })),
    timings: {
      workers: report.timings.workers,
      elapsedMs: report.timings.elapsedMs,
      busyMs: report.timings.rows.map(({ busyMs }) => busyMs),
    },
  };
}

function plannedChecks(
  row: CampaignRow,
  { jobs, systems }: DocumentOptions,
): Pick<DocumentRow, "monitorLevel" | "invariants"> {
  const job = jobs.find(({ scenario, policy }) => scenario.name === row.scenario && policy === row.policy);
  const system = findSubject(systems, row.policy)?.system;
  if (job === undefined || job.trials !== undefined || system === undefined) return {};
  if (system.samplesMonitors === true) return { monitorLevel: job.scenario.monitors ?? "basic" };
  if (system.checkRun === undefined) return {};
  return {
    invariants:
      adaptedScenario(job.scenario, system).invariants ?? system.invariants?.map(({ name }) => name),
  };
}

/** The findings of all rows. Each row says which of them are expected. */
export function documentFindings({ rows, campaign, diagnoses }: CampaignDocument): Finding[] {
  const scope = campaign.shard === null ? "whole" : "runs";
  const found = rows.flatMap((row) => rowFindings(row, expectationIn(row, campaign.isStrict), scope));
  const diagnosed = found.map((finding) => {
    const diagnosis = diagnosisOf(diagnoses, finding);
    return diagnosis === undefined ? finding : { ...finding, diagnosis };
  });
  return [...untestedFindings(rows), ...diagnosed];
}

export function expectationIn({ mustHold }: DocumentRow, isStrict: boolean): IsExpected {
  return (_subject, invariant, _replication, hasPromiseEnded = false) =>
    !isStrict && (hasPromiseEnded || !mustHold.includes(invariant));
}
