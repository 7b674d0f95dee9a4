/**
 * The report of a campaign or of a part of it, as plain JSON. It is written to a file, merged with the other
 * parts, compared with an earlier one, and rendered in all formats for build servers.
 */
import { z } from "zod";
import type { ListedTested } from "../../trials/count-schemas.ts";
import type { CaseAccount } from "../../../engine/contract/account.ts";
import type { Invariant } from "../../../engine/contract/invariant.ts";
import type { MonitorLevel } from "../../../engine/contract/monitor-level.ts";
import type { IsExpected } from "../../../engine/registry/expected-violations.ts";
import { type Finding, FINDING_KINDS, rowFindings, untestedFindings } from "../findings.ts";
import { usualNames } from "../../../engine/contract/invariant.ts";
import { adaptedScenario, checkedInvariants } from "../../../engine/registry/adapted-scenario.ts";
import { findSubject } from "../../../engine/registry/registry.ts";
import type { Job, SeedRange, Shard } from "../../../engine/registry/job.ts";
import type { System } from "../../../engine/contract/system.ts";
import type { SourceGap } from "../../../engine/contract/source-tally.ts";
import { type Request, unmetRequests } from "../unmet-requests.ts";
import { reachableIn } from "../reachable.ts";
import type { CampaignReport, CampaignRow, StoppedBy } from "../ledger.ts";
import type { ListedVerdict } from "./verdict-schema.ts";
import { identify, type JobIdentity } from "./identity.ts";
import { trialChecksOf, UNSURVEYED } from "../../trials/trials.ts";
import { trialCountsOf } from "../../trials/trial-tally.ts";
import { groupFailures } from "../finding-groups.ts";
import { type Diagnosis, diagnosisOf, diagnosisSchema } from "../diagnosis.ts";

export const DOCUMENT_KIND = "cache-sim campaign";
export const DOCUMENT_VERSION = 1;

export interface CampaignDocument {
  readonly kind: typeof DOCUMENT_KIND;
  readonly version: typeof DOCUMENT_VERSION;
  /** The release that wrote the report's file. Version 0.1.0 did not set it. */
  readonly writtenBy?: string;
  readonly campaign: {
    /** A hash that is equal for campaigns with the same scenarios, policies and seeds. */
    readonly identity: string;
    /**
     * A digest of each job, used to explain how two campaigns differ. Absent in reports from earlier
     * versions.
     */
    readonly jobs?: readonly JobIdentity[];
    readonly seeds: SeedRange;
    readonly isStrict: boolean;
    /** The shard that this report covers, or null for the whole campaign. */
    readonly shard: Shard | null;
  };
  readonly isComplete: boolean;
  readonly stoppedBy: StoppedBy | null;
  /** In a merged report: the shards that have no report. */
  readonly missingShards?: readonly number[] | undefined;
  /** In a shard's report: the command-line arguments that all shards share. */
  readonly shardArguments?: readonly string[] | undefined;
  /** In a shard's report: the Git commit and the names of the `--invariant` files that it ran. */
  readonly shardCode?:
    { readonly commit?: string | undefined; readonly invariants: readonly string[] } | undefined;
  /** The `--reports` folder. Set only if findings must be replayed from their saved plans. */
  readonly reportsFolder?: string | undefined;
  readonly regressions: RegressionCounts;
  /** The regression and corpus plans that had an unexpected result, which fails the campaign. */
  readonly keptPlans: readonly KeptPlan[];
  readonly rows: readonly DocumentRow[];
  /**
   * The diagnoses of findings and warnings. Like timings, they vary with the computer's speed.
   */
  readonly diagnoses?: readonly Diagnosis[] | undefined;
  /**
   * Summaries for programs that read the report. They are recomputed from the rows each time that a report is
   * written.
   */
  readonly verdict?: ListedVerdict;
  readonly findings?: readonly ListedFinding[];
  readonly warnings?: readonly ListedWarning[];
  readonly tested?: readonly ListedTested[];
  readonly unexercised?: readonly (SourceGap & { readonly policy: string })[] | undefined;
  readonly simpleCases?: readonly ListedCases[];
  readonly accounts?: readonly (CaseAccount & { readonly policy: string })[];
  /** The figures that depend on the computer and its load. */
  readonly timings: CampaignReport["timings"];
}

export interface DocumentRow extends CampaignRow {
  /** The scenario's path, as it should appear in printed commands. */
  readonly file: string;
  /** The invariants whose violation is a failure. Violations of other invariants are only counted. */
  readonly mustHold: readonly string[];
  /**
   * The effective `--monitors` level, whether from a flag, the scenario or the default. Absent if the system
   * has no levels.
   */
  readonly monitorLevel?: MonitorLevel | undefined;
  /**
   * The system's invariants that the scenario selects. Set only when services are tested, because their runs
   * do not record which invariants they checked.
   */
  readonly invariants?: readonly string[] | undefined;
  /** What the command line has named of this row, which therefore has to test something. */
  readonly requested?: Request | undefined;
  /** See `SubjectGuarantees.cannotMeet`. */
  readonly cannotMeet?: readonly string[] | undefined;
  /** Every coverage feature that these runs could reach, named as in `Behaviour`. */
  readonly reachable: readonly string[];
}

const count = z.int().min(0);
const text = z.string();

/** One distinct bug, as far as the campaign can tell, with all the scenarios in which it occurs. */
export const listedFindingSchema = z.strictObject({
  id: text.describe("The id of the bug, which is the same in every campaign that finds it."),
  kind: z.enum(FINDING_KINDS),
  name: text,
  policy: text,
  shape: z.array(text).readonly().nullable(),
  seedCount: count.describe("The number of seeds that show the bug, over all scenarios."),
  scenarios: z.array(text),
  routes: z.array(text).optional().describe("Every route on which trials found the bug."),
  scenario: text.describe("The scenario of the example run."),
  seed: count,
  summary: text,
  isKnown: z.boolean().describe("Whether the baseline has it."),
  isUndecided: z
    .boolean()
    .optional()
    .describe("Whether time ran out before the bug was clearly new or known."),
  comparisons: z.array(text).optional().describe("Why the bug is new or known in each scenario."),
  replay: text.describe("The command that shows it."),
  policies: z.array(text).optional(),
  diagnosis: diagnosisSchema.optional(),
  fingerprints: z
    .array(
      z.strictObject({
        id: text,
        name: text,
        policy: text,
        shape: z.array(text).readonly().nullable(),
        seedCount: count,
        scenario: text,
        seed: count,
        summary: text.optional(),
        replay: text.optional(),
      }),
    )
    .optional()
    .describe("The symptoms of the bug: the violated invariant, and the kinds of operations that prove it."),
});

export type ListedFinding = z.infer<typeof listedFindingSchema>;

/** A warning from one of the built-in checks on programs. */
export type ListedWarning = Pick<
  ListedFinding,
  "name" | "policy" | "summary" | "seedCount" | "scenario" | "seed" | "replay" | "diagnosis"
>;

/** How many of a policy's simple cases ran. A case counts only if its fault met its role and its moment. */
export const listedCasesSchema = z.strictObject({
  policy: z.string(),
  caseCount: z.int().describe("The length of the list of simple cases."),
  ranCount: z.int().describe("The cases whose fault met its role and its moment."),
  notRun: z.array(z.string()),
  notSetUp: z.array(z.string()).describe("The cases whose role or moment never came about."),
  lostMessages: z.array(z.string()).describe("The kinds of messages that were lost once during a fault."),
});

export type ListedCases = z.infer<typeof listedCasesSchema>;

export interface RegressionCounts {
  readonly replayed: number;
  /** The names of the plans with an unexpected result. */
  readonly wrong: readonly string[];
}

/** A saved plan of an earlier failure, which gave an unexpected result when it was replayed. */
export interface KeptPlan {
  readonly from: "regressions" | "corpus";
  /** The plan file's path, as it should appear in printed commands. */
  readonly file: string;
  readonly summary: string;
  /** A copy of a corpus plan in the reports folder. Commands name it, because CI uploads no corpus. */
  readonly copy?: string | undefined;
}

export interface NamedJob extends Job {
  readonly file: string;
}

export interface DocumentOptions {
  readonly jobs: readonly NamedJob[];
  readonly isStrict: boolean;
  /**
   * Whether this is an open-ended bug search (a hunt). It has no last seed, so its shards can be merged
   * whichever seeds each has reached.
   */
  readonly isHunt?: boolean;
  readonly shard: Shard | null;
  readonly regressions: RegressionCounts;
  readonly keptPlans: readonly KeptPlan[];
  /** All registered invariants, except those that belong to a particular system. */
  readonly invariants: readonly Pick<Invariant, "name" | "isInternal" | "needsTrials">[];
  /** Says what the command line has named of the jobs of a scenario file. Default: nothing. */
  readonly requestOf?: (file: string) => Request | undefined;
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
    const hasTrials = jobs.some((job) => job.scenario.name === scenario && job.trials !== undefined);
    const names = [...invariants, ...own]
      .filter(({ name, needsTrials }) =>
        hasTrials ? trialChecksOf(scenario).includes(name) : needsTrials !== true,
      )
      .flatMap(({ name, isInternal }) => (isInternal !== true || ran.has(name) ? name : []));
    return [...new Set(names)].filter((name) => !isExpected(policy, name, replication));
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
      requested: options.requestOf?.(fileOf.get(row.scenario) ?? row.scenario),
      cannotMeet: findSubject(options.systems, row.policy)?.guarantees.cannotMeet,
    })),
    timings: report.timings,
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
  const usual = system.invariants && usualNames(system.invariants);
  return { invariants: usual && checkedInvariants(adaptedScenario(job.scenario, system), system, usual) };
}

/** The parts of a report on which its findings and its verdict depend. */
export type CampaignResults = Pick<
  CampaignDocument,
  "rows" | "keptPlans" | "stoppedBy" | "missingShards" | "diagnoses" | "reportsFolder"
> & { readonly campaign: Pick<CampaignDocument["campaign"], "shard" | "isStrict" | "jobs"> };

/** The findings of all rows. Each row's `mustHold` determines which of them are expected. */
export function documentFindings({ rows, campaign, diagnoses, reportsFolder }: CampaignResults): Finding[] {
  const scope = campaign.shard === null ? "whole" : "runs";
  const found = rows.flatMap((row) => rowFindings(row, expectationIn(row, campaign.isStrict), scope));
  const diagnosed = found.map((finding) => {
    const diagnosis = diagnosisOf(diagnoses, finding);
    return diagnosis === undefined ? finding : { ...finding, diagnosis };
  });
  return [
    ...untestedFindings(rows),
    ...(scope === "whole" ? unmetRequests(rows) : []),
    ...(rows.some(isSurveyCut) ? withSavedPlans(diagnosed, reportsFolder) : diagnosed),
  ];
}

/**
 * Whether the time budget left routes out. A seed of such a row names another pair of requests in the next
 * command.
 */
export const isSurveyCut = ({ tally }: DocumentRow): boolean =>
  trialCountsOf(tally)?.skipped?.some(({ why }) => why === UNSURVEYED) === true;

function withSavedPlans(findings: readonly Finding[], reports = "reports"): Finding[] {
  const groups = groupFailures(findings);
  return findings.map((finding) => {
    const group = groups.find((each) => each.findings.includes(finding));
    return group === undefined
      ? finding
      : { ...finding, savedPlan: `${reports}/findings/${group.id}.plan.json` };
  });
}

export function expectationIn({ mustHold }: DocumentRow, isStrict: boolean): IsExpected {
  return (_subject, invariant, _replication, hasPromiseEnded = false) =>
    !isStrict && (hasPromiseEnded || !mustHold.includes(invariant));
}
