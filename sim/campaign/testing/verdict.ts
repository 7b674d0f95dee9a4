import { untestedIn } from "../../engine/check/untested.ts";
import { MANY_MISSES, missingEvidence } from "../../engine/contract/run-evidence.ts";
import { campaignVerdict } from "../report/campaign/verdict.ts";
import { documentFindings, type DocumentRow } from "../search/document/document.ts";
import { type Finding, idleReasons } from "../search/findings.ts";
import { emptyTally, type JobTally } from "../search/tally.ts";
import type { Job } from "../../engine/registry/job.ts";
import { relative } from "node:path";
import { ownCommand } from "../report/text/command-line.ts";
import { renderViolation } from "../report/run/certificate.ts";
import { shownViolation } from "../report/run/without-keys.ts";
import { storyText } from "../report/campaign/cases.ts";
import { INDENT, indented } from "../report/text/wrap.ts";
import type { FindingStory } from "../search/diagnosis.ts";
import { plainPage } from "../report/text/page.ts";
import type { Violation } from "../../engine/contract/invariant.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import { outputText } from "../../engine/files/output.ts";
import type { Outcome } from "../../engine/run/outcome.ts";
import { isUnexpected, violationsOf } from "../../engine/failure/failure.ts";
import type { Registry } from "../../engine/registry/registry.ts";
import { placeOfError, withPlace } from "../../engine/kernel/user-lines.ts";

/**
 * The violations that fail a test: all of them if `isStrict`, and otherwise those of guarantees and
 * unconditional invariants.
 */
export function unexpectedIn(outcome: Outcome, registry: Registry, isStrict: boolean): readonly Violation[] {
  return violationsOf(registry, outcome, isStrict)
    .filter(isUnexpected)
    .map(({ violation }) => violation);
}

const message = (lines: readonly string[]): string => outputText(lines.join("\n"));

/**
 * The message of a failing test: each violation with its counterexample, and the command that replays the
 * run.
 *
 * @param stories the explanation of the first violation of each invariant
 */
export function failureText(
  { plan }: Outcome,
  unexpected: readonly Violation[],
  replayLine: string | null,
  page: string | null = null,
  stories: ReadonlyMap<string, FindingStory> = new Map(),
): string {
  const count = unexpected.length === 1 ? "1 guarantee" : `${unexpected.length} guarantees`;
  return message([
    `${plan.scenario} with seed ${plan.seed} breaks ${count} of ${plan.policy}:`,
    ...unexpected.flatMap((violation) => {
      const isFirst = violation === unexpected.find(({ invariant }) => invariant === violation.invariant);
      const story = isFirst ? stories.get(violation.invariant) : undefined;
      const shown = shownViolation(violation, plan);
      if (story === undefined) return ["", ...renderViolation(shown, null, plainPage)];
      // Leave out the violation's steps and notes, because the explanation printed after it includes them.
      const { steps, ...rest } = shown;
      const certificate = { ...rest, notes: [], ...(steps !== undefined && { operations: [] }) };
      return ["", ...renderViolation(certificate, null, plainPage), ...indented(storyText(story), INDENT)];
    }),
    ...(replayLine === null ? [] : ["", "See it again, event by event:"]),
    ...[page, replayLine].flatMap((way) => (way === null ? [] : [`  ${way}`])),
  ]);
}

/**
 * A run is reported as having tested nothing only if its plan has at least this many operations. A smaller
 * plan may consist of unsupported operations by mere chance.
 */
const MANY_OPERATIONS = 20;

/**
 * The reasons why a single run, as in a property test, proves nothing. A few unexplained misses are tolerated
 * as chance.
 */
export function missingInOneRun({
  evidence,
  record,
  plan,
}: Outcome): readonly { readonly summary: string }[] {
  const untested = plan.operations.length < MANY_OPERATIONS ? null : untestedIn(record);
  if (untested?.reason === "skipped") return [untested];
  const isChance = evidence !== undefined && evidence.unexplainedMisses < MANY_MISSES;
  return missingEvidence(isChance ? { ...evidence, unexplainedMisses: 0 } : evidence);
}

/**
 * Renders the verdict of a test whose runs have all passed one by one. It names its scenario and its policy,
 * as a campaign of one row. Returns null if the verdict is a pass.
 */
export function testVerdictText({ scenario, policy }: Job, counts: Partial<JobTally>): string | null {
  const row: DocumentRow = {
    scenario: scenario.name,
    policy,
    replication: scenario.cluster.replication,
    tally: { ...emptyTally, ...counts },
    isComplete: true,
    requested: "scenario and policy",
    file: scenario.name,
    mustHold: [],
    reachable: [],
  };
  const results = { rows: [row], keptPlans: [], stoppedBy: null, campaign: { shard: null, isStrict: false } };
  const news = documentFindings(results);
  if (campaignVerdict(results, { news, known: [], dropped: [] }).status === "passed") return null;
  const missed = news.filter(({ kind }) => kind === "bound");
  const listed = (title: string, findings: readonly Finding[]): string =>
    message([
      `${scenario.name} ${title} under ${policy}:`,
      ...findings.map(({ summary }) => INDENT + summary),
    ]);
  if (missed.length > 0) return listed("misses its expectations", missed);
  const isIdle = news.length === 0 || idleReasons(row.tally).length > 0;
  return isIdle
    ? listed("tested nothing", news.slice(0, 1))
    : missingEvidenceText(scenario.name, policy, news);
}

/** The message for a test that found no violation, but could not have found one. */
export function missingEvidenceText(
  test: string,
  policy: string,
  missing: readonly { readonly summary: string }[],
): string {
  return message([`${test} leaves ${policy} untested:`, ...missing.map(({ summary }) => `  ${summary}`)]);
}

export function errorText(
  { scenario, seed, policy }: Plan,
  error: unknown,
  replayLine: string | null,
): string {
  return message([
    `${scenario} with seed ${seed} could not end under ${policy}:`,
    `  ${withPlace(String(error), placeOfError(error, { skipsAsync: true }))}`,
    ...(replayLine === null ? [] : ["", "See it again:", `  ${replayLine}`]),
  ]);
}

/** The command that replays a plan. Paths are relative to the folder in which the tests were started. */
export function replayLineOf(file: string): string {
  return ownCommand("replay", relative(process.cwd(), file));
}
