import { expectationOf } from "../../../engine/check/measures/expectations.ts";
import { firstGap } from "../../../engine/contract/account.ts";
import { isInvariantFile } from "../../../engine/contract/invariant-file.ts";
import { type BaselineComparison, groupCompared } from "../../search/document/baseline.ts";
import { type CampaignDocument, documentFindings, type DocumentRow } from "../../search/document/document.ts";
import { wasChecked } from "../../search/document/row-checks.ts";
import { bugNameOf } from "../../../engine/failure/cause.ts";
import { lastingKey } from "../../../engine/failure/fingerprint.ts";
import { type FindingGroup, groupFindings, groupFingerprints } from "../../search/finding-groups.ts";
import { type Finding, untestedReasons } from "../../search/findings.ts";
import { SERVER_NONDETERMINISM } from "../../search/tally.ts";
import { isUnchanged } from "../../trials/trial-tally.ts";
import { releaseFlags, replayCommand, overrideFlags, ownCommand } from "../text/command-line.ts";
import { type Diagnosis, type FindingStory, ownStoryOf } from "../../search/diagnosis.ts";
import { counted } from "../text/units.ts";
import { visible } from "../text/visible.ts";
import { listedAccounts } from "./accounts.ts";
import { causeSentences } from "./cause-text.ts";
import { groupNotes, groupSeeds, summaryText } from "./group-text.ts";

/** A test case as CI reports show it: one guarantee of one policy in one scenario. */
export interface Case {
  readonly scenario: string;
  readonly policy: string;
  readonly name: string;
  /**
   * The case's result. The less obvious values are:
   *
   * - `partial`: nothing was found, but the campaign stopped early.
   * - `untested`: no run exercised the guarantee.
   * - `outside`: repeated runs differed because of an installed database server.
   * - `unchanged`: `--changed` skipped all the request pairs.
   */
  readonly status: "passed" | "failed" | "known" | "partial" | "untested" | "outside" | "unchanged";
  /** One entry for each distinct cause of failure, new ones first. Empty if the case has no violation. */
  readonly problems: readonly CaseProblem[];
  readonly file: string;
}

export interface CaseProblem {
  /** The findings with this cause in this test case only. */
  readonly here: FindingGroup;
  /** All findings with the same cause in the campaign, since one bug may fail many test cases. */
  readonly whole: FindingGroup;
}

/** The names of the test cases for requirements that apply to every run, in addition to the invariants. */
const ENDS = "every run ends";
const SAME = "runs are the same twice";

/** The test case that fails for a reason without a finding, such as a missing shard. */
export const CAMPAIGN_CASE = { suite: "campaign", name: "the campaign has all its results" };

const TESTS = "the runs test something";

/** Why a case is reported as skipped, by its status. */
export const SKIPPED: Partial<Readonly<Record<Case["status"], string>>> = {
  partial: "stopped before the end",
  untested: "no run tested it",
  unchanged: "passed earlier, and the code has not changed",
  outside: "an installed server answered differently",
};

/** Lists a campaign's test cases, row by row, in the order of each row's invariants. */
export function casesOf(document: CampaignDocument, { news, known }: BaselineComparison): Case[] {
  const comparisons = new Map([...known, ...news].map((finding) => [nameOf(finding), finding.comparison]));
  const unexpected: Finding[] = documentFindings(document)
    .filter(({ isExpected }) => !isExpected)
    .map((finding) => ({ ...finding, comparison: comparisons.get(nameOf(finding)) }));
  const knownNames = new Set(known.map(nameOf));
  const isKnown = (finding: Finding): boolean => knownNames.has(nameOf(finding));
  const groupOf = new Map(
    groupFindings(unexpected).flatMap((whole) => whole.findings.map((finding) => [finding, whole] as const)),
  );
  const problemsOf = (findings: readonly Finding[]): CaseProblem[] => {
    const { news, known } = groupCompared({
      news: findings.filter((finding) => !isKnown(finding)),
      known: findings.filter(isKnown),
      vanished: [],
    });
    return [...news, ...known].map((here) => ({ here, whole: groupOf.get(here.finding) ?? here }));
  };
  // A single shard cannot judge a performance bound that applies to all of the campaign's runs together.
  const isPart = document.campaign.shard !== null;
  const ofRows = document.rows.flatMap((row) => {
    const own = findingsIn(row, unexpected);
    const caseOf = (name: string, findings: readonly Finding[]): Case => ({
      scenario: row.scenario,
      policy: row.policy,
      name,
      status: statusOf(row, findings, isKnown),
      problems: problemsOf(findings),
      file: row.file,
    });
    const broken = (kind: Finding["kind"], name?: string): Finding[] =>
      own.filter((finding) => finding.kind === kind && (name === undefined || finding.name === name));
    const invariantCase = (name: string): Case => {
      const result = caseOf(name, broken("violation", name));
      return result.status === "passed" && !wasChecked(row, name)
        ? { ...result, status: "untested" }
        : result;
    };
    // Add cases for invariants that the policy does not guarantee, because violating them still fails a
    // `--strict` campaign.
    const others = new Set(broken("violation").map(({ name }) => name));
    for (const name of row.mustHold) others.delete(name);
    const same = caseOf(SAME, broken("nondeterminism"));
    const wasRepeated = row.tally.rerunCount > 0 || same.status !== "passed";
    const hasServerDiffered = row.tally.warnings?.some(({ name }) => name === SERVER_NONDETERMINISM) === true;
    return [
      ...(broken("untested").length > 0 ? [caseOf(TESTS, broken("untested"))] : []),
      caseOf(ENDS, broken("error")),
      ...(wasRepeated
        ? [same.status === "passed" && hasServerDiffered ? { ...same, status: "outside" as const } : same]
        : []),
      ...[...row.mustHold, ...others].map(invariantCase),
      ...row.tally.gates
        .filter(({ bound }) => !isPart || expectationOf(bound).measure.isOfRun === true)
        .map(({ bound }) => caseOf(bound, broken("bound", bound))),
    ];
  });
  const left = listedAccounts(document.rows).flatMap(({ policy, noun, cases }): Case | [] =>
    firstGap(cases)
      ? { scenario: "cases left", policy, name: `some ${noun}`, status: "untested", problems: [], file: "" }
      : [],
  );
  return [...ofRows, ...left];
}

function statusOf(
  row: DocumentRow,
  findings: readonly Finding[],
  isKnown: (finding: Finding) => boolean,
): Case["status"] {
  if (findings.length > 0) return findings.every(isKnown) ? "known" : "failed";
  if (untestedReasons(row.tally).length > 0) return "untested";
  if (!row.isComplete) return "partial";
  return isUnchanged(row.tally) ? "unchanged" : "passed";
}

function nameOf({ scenario, ...finding }: Finding): string {
  return `${scenario} ${lastingKey({ scenario, ...finding })} ${bugNameOf(finding)}`;
}

/** The text that CI shows for a test case: each problem, its replay command, and where else it occurs. */
export function caseText({ problems, file }: Case): string {
  return problems
    .map(({ here, whole }) => {
      const isOnlyHere = whole.findings.length === here.findings.length;
      return [
        summaryText(here.finding),
        groupSeeds(here),
        ...groupNotes(here),
        // Only one example of each bug is diagnosed, so fall back to that example's explanation.
        ...storyText(storyOf(here.finding) ?? storyOf(whole.finding)),
        ...(isOnlyHere ? [] : [`the same bug, ${whole.id}: ${groupSeeds(whole)}`]),
        findingCommand(here.finding, file),
        // A known bug must not hide another that violates the same invariant.
        ...groupFingerprints(here.findings)
          .filter(({ findings }) => !findings.includes(here.finding))
          .flatMap(({ id, finding }) => [
            `possibly another bug, ${id}: ${summaryText(finding)}`,
            findingCommand(finding, file),
          ]),
      ].join("\n");
    })
    .join("\n\n");
}

/** A finding's explanation. If the plan was shrunk, the steps are those of the shrunk plan. */
export type CaseStory = FindingStory & Partial<Pick<Diagnosis, "shrunk" | "summary">>;

/**
 * A finding's explanation: its diagnosis, or else the steps that a trial recorded in the violation itself.
 */
export function storyOf({ violation, diagnosis }: Finding): CaseStory | null {
  if (diagnosis !== undefined) return diagnosis;
  return violation !== null && (violation.steps ?? violation.source) ? ownStoryOf(violation) : null;
}

/** The line that introduces the steps of a shrunk plan, or no lines if the plan was not shrunk. */
export function shrunkText({ shrunk, summary }: CaseStory): string[] {
  if (!shrunk) return [];
  const size = `${counted(shrunk.operationCount, "operation")} and ${counted(shrunk.faultCount, "fault")}`;
  return [`Shrunk to ${size}: ${summary}`];
}

/** Formats an explanation's steps, cause and source line as plain text. */
export function storyText(story: CaseStory | null): string[] {
  if (story === null) return [];
  const steps = story.steps.map((step) => `  ${step}`);
  const edit =
    story.edit === undefined ? [] : [story.edit.text, ...story.edit.diff.map((line) => `  ${line}`)];
  return [...edit, ...shrunkText(story), ...steps, ...causeSentences(story), ...story.notes].map(visible);
}

export function findingCommand(
  { policy, system, strategy, monitors, releases, seed, kind, name, violation, savedPlan }: Finding,
  file: string,
  invariantFiles: readonly string[] = isInvariantFile(name) ? [name] : [],
): string {
  if (savedPlan !== undefined) return ownCommand("replay", savedPlan);
  const named = violation?.isLater === true && invariantFiles.length === 0 ? [name] : invariantFiles;
  const invariants = named.flatMap((each) => ["--invariant", each]);
  return replayCommand(file, { policy, system }, seed, [
    ...overrideFlags({ strategy, monitors }),
    ...releaseFlags(releases),
    ...invariants,
    ...(kind === "nondeterminism" ? ["--twice"] : []),
  ]);
}

/** The scenario file of a finding, as it should appear in printed commands. */
export function scenarioFileOf({ rows }: CampaignDocument, { scenario }: Finding): string {
  return rows.find((row) => row.scenario === scenario)?.file ?? scenario;
}

export function findingsIn({ scenario, policy }: DocumentRow, findings: readonly Finding[]): Finding[] {
  return findings.filter((finding) => finding.scenario === scenario && finding.policy === policy);
}
