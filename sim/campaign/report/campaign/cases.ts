import { expectationOf } from "../../../engine/check/measures/expectations.ts";
import { isInvariantFile } from "../../../engine/contract/invariant-file.ts";
import { type BaselineComparison, groupCompared } from "../../search/document/baseline.ts";
import { type CampaignDocument, documentFindings, type DocumentRow } from "../../search/document/document.ts";
import { wasChecked } from "../../search/document/row-checks.ts";
import { type FindingGroup, findingIdentity, groupFindings } from "../../search/finding-groups.ts";
import { type Finding, untestedReasons } from "../../search/findings.ts";
import { SERVER_NONDETERMINISM } from "../../search/tally.ts";
import { isUnchanged } from "../../trials/trial-tally.ts";
import { releaseFlags, replayCommand, overrideFlags } from "../text/command-line.ts";
import { type Diagnosis, type FindingStory, ownStoryOf } from "../../search/diagnosis.ts";
import { counted } from "../text/units.ts";
import { visible } from "../text/visible.ts";
import { causeSentences } from "./cause-text.ts";
import { groupNotes, groupSeeds } from "./group-text.ts";

/** One thing that a campaign checked, as build servers count them: a promise of a subject in a scenario. */
export interface Case {
  readonly scenario: string;
  readonly policy: string;
  readonly name: string;
  /**
   * `partial`: nothing was found until the campaign was stopped. `untested`: no run of the row tested it. `outside`: runs
   * differed because of an installed server. `unchanged`: `--changed` has skipped all pairs of the row.
   */
  readonly status: "passed" | "failed" | "known" | "partial" | "untested" | "outside" | "unchanged";
  /** Empty when it was not broken; one for each cause, what is new first. */
  readonly problems: readonly CaseProblem[];
  readonly file: string;
}

/** What is wrong with a case. */
export interface CaseProblem {
  /** Of this case alone. */
  readonly here: FindingGroup;
  /** Of the whole campaign: the same defect may break many cases. */
  readonly whole: FindingGroup;
}

/** Besides the invariants, what every run has to do. */
const ENDS = "every run ends";
const SAME = "runs are the same twice";

const TESTS = "the runs test something";

/** Why a case is reported as skipped, by its status. */
export const SKIPPED: Partial<Readonly<Record<Case["status"], string>>> = {
  partial: "stopped before the end",
  untested: "no run tested it",
  unchanged: "passed earlier, and the code has not changed",
  outside: "an installed server answered differently",
};

/** Row by row, in the order of the invariants. */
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
  // A shard says nothing of a bound that is about all runs together.
  const isPart = document.campaign.shard !== null;
  return document.rows.flatMap((row) => {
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
    // What was measured only, but counts in a strict campaign.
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
  return `${scenario} ${findingIdentity({ scenario, ...finding })}`;
}

/** What a build server shows of a case: every problem with the command that shows it, and where else it shows. */
export function caseText({ problems, file }: Case): string {
  return problems
    .map(({ here, whole }) => {
      const isOnlyHere = whole.findings.length === here.findings.length;
      return [
        here.finding.summary,
        groupSeeds(here),
        ...groupNotes(here),
        // Only the example of a bug has a story.
        ...storyText(storyOf(here.finding) ?? storyOf(whole.finding)),
        ...(isOnlyHere ? [] : [`the same bug, ${whole.id}: ${groupSeeds(whole)}`]),
        findingCommand(here.finding, file),
      ].join("\n");
    })
    .join("\n\n");
}

/** The steps are those of the shrunk plan, if there is one. */
export type Story = FindingStory & Partial<Pick<Diagnosis, "shrunk" | "summary">>;

/** A trial has its own story, also in a report without diagnoses. */
export function storyOf({ violation, diagnosis }: Finding): Story | null {
  if (diagnosis !== undefined) return diagnosis;
  return violation !== null && (violation.steps ?? violation.source) ? ownStoryOf(violation) : null;
}

/** What comes before the steps of a story. */
export function shrunkText({ shrunk, summary }: Story): string[] {
  if (!shrunk) return [];
  const size = `${counted(shrunk.operationCount, "operation")} and ${counted(shrunk.faultCount, "fault")}`;
  return [`Shrunk to ${size}: ${summary}`];
}

/** The steps, the cause and the line, as lines of plain text. */
export function storyText(story: Story | null): string[] {
  if (story === null) return [];
  const steps = story.steps.map((step) => `  ${step}`);
  return [...shrunkText(story), ...steps, ...causeSentences(story), ...story.notes].map(visible);
}

/** The command that shows a finding again. */
export function findingCommand(
  { policy, system, strategy, monitors, releases, seed, kind, name, violation }: Finding,
  file: string,
  invariantFiles: readonly string[] = isInvariantFile(name) ? [name] : [],
  flags: readonly string[] = [],
): string {
  const named = violation?.isLater === true && invariantFiles.length === 0 ? [name] : invariantFiles;
  const invariants = named.flatMap((each) => ["--invariant", each]);
  return replayCommand(file, { policy, system }, seed, [
    ...overrideFlags({ strategy, monitors }),
    ...releaseFlags(releases),
    ...invariants,
    ...(kind === "nondeterminism" ? ["--twice"] : []),
    ...flags,
  ]);
}

/** The file of a finding's scenario, as commands name it. */
export function scenarioFileOf({ rows }: CampaignDocument, { scenario }: Finding): string {
  return rows.find((row) => row.scenario === scenario)?.file ?? scenario;
}

/** The findings of a row. */
export function findingsIn({ scenario, policy }: DocumentRow, findings: readonly Finding[]): Finding[] {
  return findings.filter((finding) => finding.scenario === scenario && finding.policy === policy);
}
