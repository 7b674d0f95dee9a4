/** Renders a campaign's report for the terminal, except for the closing summary. */
import { listed } from "../../../engine/check/wording.ts";
import { subjectName } from "../../../engine/contract/subject.ts";
import { sumOf } from "../../../engine/kernel/collections.ts";
import { countSeeds } from "../../../engine/registry/job.ts";
import { type FindingGroup, groupFailures } from "../../search/finding-groups.ts";
import { type BaselineComparison, groupCompared } from "../../search/document/baseline.ts";
import { type CampaignDocument, documentFindings } from "../../search/document/document.ts";
import { type Finding } from "../../search/findings.ts";
import type { CampaignRow } from "../../search/ledger.ts";
import {
  releaseFlags,
  overrideFlags,
  subjectFlags,
  verifyCommand,
  ownCommand,
} from "../text/command-line.ts";
import type { Page } from "../text/page.ts";
import { cuttable, nextLines, SCREEN, screenLines, type Section, section } from "../text/screen.ts";
import { count, counted } from "../text/units.ts";
import { trialCountsOf } from "../../trials/trial-tally.ts";
import { findingCommand, findingsIn, scenarioFileOf } from "./cases.ts";
import { comparisonSection } from "./comparison.ts";
import { renderCoverage } from "./coverage.ts";
import { evidenceDetails, evidenceTexts } from "./evidence.ts";
import { visible } from "../text/visible.ts";
import { renderExpectations } from "./expectations.ts";
import { renderFailures, verifyLine } from "./failures.ts";
import { clearestOf, expectedLines, expectedSection } from "./findings.ts";
import { renderRecoveries } from "./recovery.ts";
import { campaignLegend, campaignTable } from "./table.ts";
import { sourceSections } from "./source-report.ts";
import { warningSection } from "./warnings.ts";
import { isTrialScenario } from "../../trials/trials.ts";
import { wrap } from "../text/wrap.ts";
import type { ReportDetails } from "./report-details.ts";
import { resultRows } from "./result-columns.ts";

export interface TerminalOptions {
  readonly document: CampaignDocument;
  readonly comparison: BaselineComparison;
  readonly invariantFiles?: readonly string[];
  /** The plans that were saved for `verify`, by the id of their finding. */
  readonly findingFiles?: ReadonlyMap<string, string>;
  /** The names of the selected scenarios, including those that an early stop kept from running. */
  readonly scenarios?: readonly string[];
  /** Returns the shortest argument that names a scenario file in a command. */
  readonly scenarioWord?: (file: string) => string;
  /** The findings that were described during the search, and the number of their lines. */
  readonly printed?: { readonly findings: readonly Finding[]; readonly lineCount: number };
}

/**
 * The lines that are kept free for the notes before the search, the saved files, the closing summary and the
 * next command.
 */
const OTHER_LINES = 14;

/** Renders the findings with their commands. `--full` adds the results table and all figures. */
export function renderCampaign(options: TerminalOptions, page: Page, details?: ReportDetails): string[] {
  const { document, comparison, printed } = options;
  const findings = documentFindings(document);
  const unexpected = groupFailures(findings);
  const failures = renderFailures(
    unexpected,
    (finding) => replayCommandOf(finding, options),
    page,
    printed?.findings,
    (group) => verifyText(group, options, page),
  );
  const isBrief = page.isBrief === true;
  const sections = [
    ...(isBrief
      ? [section(expectedLines(notableViolations(document), page))]
      : detailSections(options, findings, page, details)),
    warningSection(document, page),
    ...(isBrief ? [] : sourceSections(document.rows, page)),
    cuttable(renderExpectations(document.rows, document.campaign.shard === null, page), 0, 4),
    comparisonSection(comparison, page),
    section(isBrief ? [] : [...unreachedLines(options, page), ...shrinkLines(options, page)]),
  ];
  // The limit holds for one failure. Further failures add to it.
  const firstLength = Math.ceil(
    (failures.length + (printed?.lineCount ?? 0)) / Math.max(1, unexpected.length),
  );
  return [...failures, ...screenLines(sections, SCREEN.lineCount - OTHER_LINES - firstLength, page)];
}

function detailSections(
  options: TerminalOptions,
  findings: readonly Finding[],
  page: Page,
  details?: ReportDetails,
): Section[] {
  const { rows, campaign, isComplete, timings } = options.document;
  const timed = resultRows(options.document).map((row, at) => ({ ...row, busyMs: timings.busyMs[at] ?? 0 }));
  const evidence = [...livenessTexts(rows, findings), ...evidenceTexts(rows), ...evidenceDetails(rows)];
  return [
    expectedSection(findings, (finding) => replayCommandOf(finding, options), page),
    section(["", ...campaignTable(timed, countSeeds(campaign.seeds), page, isOfServices(rows))]),
    section(evidence.flatMap((text) => wrap(visible(text), page.width)).map(page.style.faint)),
    section(["", ...campaignLegend(!isComplete, page, !isOfServices(rows))]),
    section([...renderRecoveries(rows, page), ...renderCoverage(rows, campaign.seeds, page)]),
    section(details?.terminalTables(rows, page) ?? []),
  ];
}

/** The expected violations, except those of checks that the policy cannot meet by its own declaration. */
function notableViolations(document: CampaignDocument): Finding[] {
  const expected = documentFindings(document).filter(({ isExpected }) => isExpected);
  return document.rows.flatMap((row) =>
    findingsIn(row, expected).filter(({ name }) => row.cannotMeet?.includes(name) !== true),
  );
}

/** Says how `verify` is told to retest this finding. Null if no plan shows it. */
function verifyText(
  { id, finding }: FindingGroup,
  { findingFiles }: TerminalOptions,
  page: Page,
): string | null {
  // A merged report does not know where its shards have saved their plans.
  if (findingFiles === undefined) return finding.kind === "untested" ? null : `Its id for verify: ${id}`;
  const file = findingFiles.get(id);
  return file === undefined ? null : verifyLine(file, id, page);
}

function replayCommandOf(finding: Finding, options: TerminalOptions): string {
  return findingCommand(finding, fileOf(finding, options), options.invariantFiles);
}

function fileOf(finding: Finding, { document, scenarioWord = (file) => file }: TerminalOptions): string {
  return scenarioWord(scenarioFileOf(document, finding));
}

/**
 * The command that takes a campaign's findings one step further, after a sentence about it. Empty if there is
 * no finding.
 */
export function findingNextLines(options: TerminalOptions, page: Page): string[] {
  const { document, comparison, findingFiles } = options;
  const [saved] = findingFiles?.values() ?? [];
  // The failures of a service have been explained, each with its replay command.
  if (saved !== undefined && isOfServices(document.rows))
    return nextLines("After you have changed the code, check your fix:", verifyCommand(saved), page);
  const shrink = shrinkLines(options, page).slice(1);
  if (shrink.length > 0) return shrink;
  const [first] = groupCompared(comparison).news;
  const [kept] = document.keptPlans;
  const plan = first === undefined ? (kept?.copy ?? kept?.file) : findingFiles?.get(first.id);
  if (plan !== undefined) return nextLines("To replay the first failure:", ownCommand("replay", plan), page);
  const example = first?.finding ?? clearestOf(notableViolations(document));
  if (example === undefined) return [];
  const text = `To replay ${first === undefined ? "an expected violation" : "the first failure"} (add --open for a diagram):`;
  return nextLines(text, replayCommandOf(example, options), page);
}

/** Names the scenarios of which a campaign that stopped early ran no seed. */
function unreachedLines(
  { document: { rows, stoppedBy }, scenarios = [] }: TerminalOptions,
  page: Page,
): string[] {
  const reached = new Set(rows.flatMap(({ scenario, tally }) => (tally.seedCount > 0 ? scenario : [])));
  const all = [...new Set(scenarios)];
  const left = all.filter((name) => !reached.has(name));
  if (stoppedBy === null || left.length === 0) return [];
  const why = stoppedBy === "time" ? "the time budget ran out" : "the search stopped early";
  const text = `${count(left.length)} of ${counted(all.length, "scenario")} did not run, because ${why}: ${left.join(", ")}.`;
  return wrap(visible(text), page.width).map(page.style.notable);
}

/** Gives the result of the liveness check, whether or not the policy guarantees liveness. */
function livenessTexts(rows: readonly CampaignRow[], findings: readonly Finding[]): string[] {
  const tallies = rows.filter(({ scenario }) => !isTrialScenario(scenario)).map(({ tally }) => tally);
  const runs = sumOf(tallies, ({ seedCount }) => seedCount);
  const demanded = sumOf(tallies, ({ operations }) => operations.progressRuns ?? 0);
  const kept = sumOf(tallies, ({ operations }) => operations.keptFaultRuns ?? 0);
  const stalls = findings.filter(({ violation }) => violation?.invariant === "operations-end");
  const violated = sumOf(stalls, ({ seedCount }) => seedCount);
  const under =
    violated > 0 ? `, under ${listed([...new Set(stalls.map(({ policy }) => subjectName(policy)))])}` : "";
  if (demanded === 0) return [];
  const result = violated > 0 ? `was violated in ${count(violated)}` : `held in ${count(demanded)}`;
  const others = demanded < runs ? `; ${count(runs - demanded)} did not check it` : "";
  const lasting = kept === 0 ? "" : `; ${count(kept)} kept a fault active outside the quorum`;
  return [
    `Liveness (operations must succeed after faults) ${result} of ${counted(runs, "run")}${under}${others}${lasting}.`,
  ];
}

const isOfServices = (rows: readonly CampaignRow[]): boolean =>
  rows.every(({ system }) => system !== undefined) &&
  rows.some(({ tally }) => (tally.tested ?? trialCountsOf(tally)) !== undefined);

/** Suggests shrinking the first new violation, unless it is as small as it gets. The first line is empty. */
function shrinkLines(options: TerminalOptions, page: Page): string[] {
  const finding = groupCompared(options.comparison).news.find(
    ({ finding: each }) =>
      each.kind === "violation" && !isTrialScenario(each.scenario) && !each.diagnosis?.shrunk,
  )?.finding;
  if (finding === undefined) return [];
  const { seed, name, releases } = finding;
  const flags = [
    ...subjectFlags(finding),
    "--seed",
    String(seed),
    ...overrideFlags(finding),
    ...releaseFlags(releases),
  ];
  const command = ownCommand("shrink", fileOf(finding, options), ...flags, "--invariant", name);
  return ["", ...nextLines("To shrink the first failure:", command, page)];
}
