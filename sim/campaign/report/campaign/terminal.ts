/** Renders a campaign's report for the terminal, except for the closing summary. */
import { basename } from "node:path";
import { groupBy, sumOf } from "../../../engine/kernel/collections.ts";
import { countSeeds } from "../../../engine/registry/job.ts";
import { type BaselineComparison, groupCompared } from "../../search/document/baseline.ts";
import { type CampaignDocument, documentFindings } from "../../search/document/document.ts";
import { type Finding, untestedReasons } from "../../search/findings.ts";
import type { CampaignRow } from "../../search/ledger.ts";
import { emptyTally, mergeTallies } from "../../search/tally.ts";
import {
  commandLine,
  releaseFlags,
  overrideFlags,
  subjectFlags,
  verifyCommand,
} from "../text/command-line.ts";
import type { Page } from "../text/page.ts";
import { count, counted } from "../text/units.ts";
import { trialCountsOf } from "../../trials/trial-tally.ts";
import { renderAimedSteps } from "./aimed-steps.ts";
import { findingCommand, scenarioFileOf } from "./cases.ts";
import { renderComparison } from "./comparison.ts";
import { renderCoverage } from "./coverage.ts";
import { evidenceDetails, evidenceTexts } from "./evidence.ts";
import { visible } from "../text/visible.ts";
import { renderExpectations } from "./expectations.ts";
import { renderFindings } from "./findings.ts";
import { renderRecoveries } from "./recovery.ts";
import { campaignLegend, createCampaignTable } from "./table.ts";
import { renderWarnings } from "./warnings.ts";
import { isTrialScenario } from "../../trials/trials.ts";
import { wrap } from "../text/wrap.ts";
import type { ReportDetails } from "./report-details.ts";
import { caseTexts } from "./simple-cases.ts";

export interface TerminalOptions {
  readonly document: CampaignDocument;
  readonly comparison: BaselineComparison;
  readonly invariantFiles?: readonly string[];
  /** The plans that were saved for `verify`, by the id of their finding. */
  readonly findingFiles?: ReadonlyMap<string, string>;
  /** Adds every row, a command for each expected violation, the legend, recovery times and coverage. */
  readonly isFull: boolean;
}

/** With more scenarios than this, the table shows only one total row per policy. */
const SCENARIOS_MAX = 8;

/** Renders the findings with their replay commands, followed by the results table. */
export function renderCampaign(
  { document, comparison, invariantFiles, findingFiles, isFull }: TerminalOptions,
  page: Page,
  details?: ReportDetails,
): string[] {
  const { rows, campaign, isComplete } = document;
  const findings = documentFindings(document);
  const fileOf = (finding: Finding): string => scenarioFileOf(document, finding);
  const commandOf = (finding: Finding): string => {
    const plan = [...(findingFiles?.values() ?? [])].find((file) => basename(file) === finding.savedPlan);
    return plan === undefined
      ? findingCommand(finding, fileOf(finding), invariantFiles)
      : commandLine(["npx", "cache-sim", "replay", plan]);
  };
  const fullSections = (): string[] => [
    "",
    ...campaignLegend(!isComplete, page, !isOfServices(rows)),
    ...renderRecoveries(rows, page),
    ...renderCoverage(rows, campaign.seeds, page),
  ];
  const failure = groupCompared(comparison).news.find(
    ({ finding }) =>
      finding.kind === "violation" && !isTrialScenario(finding.scenario) && !finding.diagnosis?.shrunk,
  )?.finding;
  const [saved = document.diagnoses?.find(({ plan }) => plan !== undefined)?.plan] =
    findingFiles?.values() ?? [];
  return [
    ...renderFindings(findings, commandOf, page, isFull),
    ...(saved !== undefined ? ["", `To check your fix: ${page.style.command(verifyCommand(saved))}`] : []),
    "",
    ...tableOf(document, findings, isFull, page),
    ...progressLines(rows, page),
    ...caseTexts(rows, isFull).flatMap((text) => wrap(visible(text), page.width)),
    ...[...evidenceTexts(rows), ...(isFull ? evidenceDetails(rows) : [])]
      .flatMap((text) => wrap(visible(text), page.width))
      .map(page.style.faint),
    ...(isFull ? fullSections() : []),
    ...(details?.terminalTables(rows, isFull, page) ?? []),
    ...renderAimedSteps(rows, isFull, page),
    ...renderWarnings(document, page),
    ...renderExpectations(rows, campaign.shard === null, page),
    ...renderComparison(comparison, page),
    ...(failure === undefined
      ? []
      : [
          "",
          "To shrink the first failure:",
          `  ${page.style.command(shrinkCommand(failure, fileOf(failure)))}`,
        ]),
  ];
}

/**
 * Reports how many runs checked liveness. The short runs that search pairs of requests (trials) are excluded, because they have
 * no liveness phase.
 */
function progressLines(rows: readonly CampaignRow[], { width, style }: Page): string[] {
  const tallies = rows.filter(({ scenario }) => !isTrialScenario(scenario)).map(({ tally }) => tally);
  const runs = sumOf(tallies, ({ seedCount }) => seedCount);
  const demanded = sumOf(tallies, ({ operations }) => operations.progressRuns ?? 0);
  const kept = sumOf(tallies, ({ operations }) => operations.keptFaultRuns ?? 0);
  if (demanded === 0) return [];
  const lasting =
    kept === 0
      ? ""
      : `; in ${count(kept)} of them, the simulator kept a fault active on machines that are not needed for a quorum`;
  const text = `Liveness (operations must succeed again) was checked in ${count(demanded)} of ${counted(runs, "run")}${lasting}.`;
  return wrap(text, width).map(style.faint);
}

const isOfServices = (rows: readonly CampaignRow[]): boolean =>
  rows.every(({ system }) => system !== undefined) &&
  rows.some(({ tally }) => (tally.tested ?? trialCountsOf(tally)) !== undefined);

function tableOf(
  { rows, campaign, timings }: CampaignDocument,
  findings: readonly Finding[],
  isFull: boolean,
  page: Page,
): string[] {
  const isSummed = !isFull && new Set(rows.map(({ scenario }) => scenario)).size > SCENARIOS_MAX;
  const timed = rows.map((row, index) => ({ row, busyMs: timings.busyMs[index] ?? 0 }));
  const shown = isSummed ? bySubject(timed) : timed;
  const shape = {
    scenarios: shown.map(({ row }) => row.scenario),
    subjects: shown.map(({ row }) => row.policy),
    seedCount: isSummed
      ? Math.max(...shown.map(({ row }) => row.tally.seedCount))
      : countSeeds(campaign.seeds),
    isOfServices: isOfServices(rows),
  };
  const table = createCampaignTable(shape, page, !isFull);
  const untested = rows.filter(({ tally }) => untestedReasons(tally).length > 0).length;
  const more = `--full has all ${count(rows.length)} rows${untested === 0 ? "" : `, of which ${count(untested)} tested nothing`}`;
  return [
    ...table.header(),
    ...shown.flatMap(({ row, busyMs }) => {
      const own = findings.filter(
        ({ scenario, policy }) => policy === row.policy && (isSummed || scenario === row.scenario),
      );
      return table.row(row, { busyMs }, own);
    }),
    ...(isSummed ? [page.style.faint(more)] : []),
  ];
}

interface TimedRow {
  readonly row: CampaignRow;
  readonly busyMs: number;
}

function bySubject(timed: readonly TimedRow[]): TimedRow[] {
  return [...groupBy(timed, ({ row }) => row.policy).values()].map((own) => {
    // Leave the checks of measurement bounds and the count of idle runs out of the total. Each scenario has its own bounds, and
    // some scenarios are idle by design.
    const tally = own
      .map(({ row }) => ({ ...row.tally, gates: [] }))
      .reduce<CampaignRow["tally"]>(mergeTallies, emptyTally);
    const row = {
      ...own[0].row,
      scenario: counted(own.length, "scenario"),
      tally: { ...tally, operations: { ...tally.operations, quietRuns: 0 } },
      isComplete: own.every((each) => each.row.isComplete),
    };
    return { row, busyMs: own.reduce((sum, { busyMs }) => sum + busyMs, 0) };
  });
}

function shrinkCommand(finding: Finding, file: string): string {
  const { seed, name, releases } = finding;
  const flags = [
    ...subjectFlags(finding),
    "--seed",
    String(seed),
    ...overrideFlags(finding),
    ...releaseFlags(releases),
  ];
  return commandLine(["npx", "cache-sim", "shrink", file, ...flags, "--invariant", name]);
}
