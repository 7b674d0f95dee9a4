import { countErrors } from "../../search/tally.ts";
import type { CampaignReport, StoppedBy } from "../../search/campaign.ts";
import { type FindingGroup, groupFindings } from "../../search/finding-groups.ts";
import type { Finding } from "../../search/findings.ts";
import { type BaselineComparison, groupCompared } from "../../search/document/baseline.ts";
import type { KeptPlan } from "../../search/document/document.ts";
import { renderDivergence } from "../run/divergence.ts";
import type { Page } from "../text/page.ts";
import { count, counted, rate, span } from "../text/units.ts";
import { visible, visibleAtMost } from "../text/visible.ts";
import { indented, wrap } from "../text/wrap.ts";
import { groupOthers, groupSeeds, groupTitle } from "./group-text.ts";
import { testedLines } from "./tested.ts";

const INDENT = "  ";

type ReplayCommand = (finding: Finding) => string;

/**
 * The distinct problems of a campaign. Each ends with the command that shows it again. What was expected is said in
 * short, after what was not.
 *
 * @param replayCommand the command for a finding
 */
export function renderFindings(
  findings: readonly Finding[],
  replayCommand: ReplayCommand,
  page: Page,
): string[] {
  const { style, width } = page;
  const expected = groupFindings(findings.filter(({ isExpected }) => isExpected));
  const unexpected = groupFindings(findings.filter(({ isExpected }) => !isExpected));
  return [
    ...renderFailures(unexpected, replayCommand, page),
    ...expectedTitle(expected, page),
    ...expected.flatMap((group) => [
      style.notable(visible(groupTitle(group))) + style.faint(visible(`  ${groupSeeds(group)}`)),
      INDENT + visibleAtMost(group.finding.summary, width - INDENT.length),
      INDENT + style.command(replayCommand(group.finding)),
    ]),
  ];
}

/** The same, with a line for each that was expected and the command for the first of them only. */
export function renderFindingsInShort(
  findings: readonly Finding[],
  replayCommand: ReplayCommand,
  page: Page,
): string[] {
  const { style, width } = page;
  const expected = groupFindings(findings.filter(({ isExpected }) => isExpected));
  const unexpected = groupFindings(findings.filter(({ isExpected }) => !isExpected));
  const [first] = expected;
  return [
    ...renderFailures(unexpected, replayCommand, page),
    ...expectedTitle(expected, page),
    ...expected.map((group) => {
      const title = visible(groupTitle(group));
      const room = Math.max(0, width - title.length);
      return style.notable(title) + style.faint(visibleAtMost(`  ${groupSeeds(group)}`, room));
    }),
    ...(first === undefined
      ? []
      : [
          `The first of them (--full has a command for each):`,
          INDENT + style.command(replayCommand(first.finding)),
        ]),
  ];
}

function expectedTitle({ length }: readonly FindingGroup[], { style }: Page): string[] {
  if (length === 0) return [];
  return [
    "",
    style.strong(`${counted(length, "expected violation")}: the policy does not promise these`),
    "",
  ];
}

/** What was not expected, in full. */
export function renderFailures(
  failures: readonly FindingGroup[],
  replayCommand: ReplayCommand,
  page: Page,
): string[] {
  const { style, width } = page;
  if (failures.length === 0) return [];
  return [
    "",
    style.bad(counted(failures.length, "UNEXPECTED problem")),
    ...failures.flatMap((group) => [
      "",
      style.bad(visible(groupTitle(group))) + style.faint(visible(`  ${groupSeeds(group)}`)),
      ...indented(wrap(visible(group.finding.summary), width - INDENT.length), INDENT),
      ...othersLines(group, page),
      ...divergenceLines(group.finding, page),
      INDENT + style.command(replayCommand(group.finding)),
    ]),
  ];
}

function othersLines(group: FindingGroup, { style, width }: Page): string[] {
  const others = groupOthers(group);
  if (others === null) return [];
  return indented(wrap(visible(others), width - INDENT.length).map(style.faint), INDENT);
}

function divergenceLines({ divergence }: Finding, page: Page): string[] {
  if (divergence === null) return [];
  return indented(renderDivergence(divergence, { ...page, width: page.width - INDENT.length }), INDENT);
}

const STOPPED: Readonly<Record<StoppedBy, string>> = {
  signal: "stopped before the end",
  time: "its time was up",
  failures: "with the last failure that was allowed",
};

export interface SummarizedProblems extends Pick<BaselineComparison, "news" | "known"> {
  readonly keptPlans: readonly KeptPlan[];
  /** What shards were to report and have not, in words. */
  readonly missing?: string | null;
}

/** The last line says how the campaign ended. For services, those before it say what was tested. */
export function campaignSummary(
  report: CampaignReport,
  { news, known, keptPlans, missing = null }: SummarizedProblems,
  page: Page,
): string {
  const { rows, timings } = report;
  const sum = (of: (row: CampaignReport["rows"][number]) => number): number =>
    rows.reduce((total, row) => total + of(row), 0);
  const elapsedS = timings.elapsedMs / 1000;
  const workers = timings.workers > 0 ? counted(timings.workers, "worker") : "no worker thread";
  const errorCount = sum(({ tally }) => countErrors(tally));
  const errors = errorCount === 0 ? "" : ` and ${count(errorCount)} that ended in an error`;
  const figures =
    `${counted(sum(({ tally }) => tally.seedCount) - errorCount, "run")}${errors}, ` +
    `${span(sum(({ tally }) => tally.virtualUs) / 1000)} of virtual time in ${span(timings.elapsedMs)} ` +
    `(${workers}, ${rate(sum(({ tally }) => tally.eventCount) / elapsedS)} events/s)`;
  const { style } = page;
  const groups = groupCompared({ news, known, vanished: [] });
  const [newCount, knownCount] = [groups.news.length, groups.known.length];
  const old = knownCount === 0 ? "" : `, ${count(knownCount)} of the baseline`;
  const failed = [
    ...(newCount > 0 ? [counted(newCount, "unexpected problem")] : []),
    ...(keptPlans.length > 0 ? [`${counted(keptPlans.length, "kept plan")} failed`] : []),
  ];
  const verdict =
    failed.length > 0
      ? style.bad(`FAILED: ${failed.join(", ")}${old}`)
      : style.good(`OK: no unexpected violation${old}`);
  const why = missing ?? (report.stoppedBy === null ? null : STOPPED[report.stoppedBy]);
  const partial = why === null ? "" : style.notable(`PARTIAL, ${why}; `);
  const tested = testedLines(rows).flatMap((line) => wrap(visible(line), page.width));
  return [...tested, `${partial}${verdict}; ${figures}`].join("\n");
}
