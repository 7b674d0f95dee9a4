import { sumOf } from "../../../engine/kernel/collections.ts";
import { countErrors } from "../../search/tally.ts";
import type { CampaignReport, StoppedBy } from "../../search/ledger.ts";
import { groupFindings } from "../../search/finding-groups.ts";
import type { Finding } from "../../search/findings.ts";
import { type BaselineComparison, groupCompared } from "../../search/document/baseline.ts";
import type { KeptPlan } from "../../search/document/document.ts";
import type { Operation } from "../../../engine/contract/history.ts";
import { operationLines } from "../run/certificate.ts";
import type { Page } from "../text/page.ts";
import { count, counted, rate, span } from "../text/units.ts";
import { visible, visibleAtMost } from "../text/visible.ts";
import { INDENT, indented, innerPage, wrap } from "../text/wrap.ts";
import { groupSeeds, groupTitle } from "./group-text.ts";
import { runCountOf } from "../../trials/trial-tally.ts";
import { hiddenKindsText, isOutOfTime, undecidedText } from "./verdict.ts";
import { renderFailures, type ReplayCommand } from "./failures.ts";
import type { ReportDetails } from "./report-details.ts";

/** Renders a campaign's distinct problems: the unexpected ones with their replay commands, then the expected ones. */
export function renderFindings(
  findings: readonly Finding[],
  replayCommand: ReplayCommand,
  page: Page,
  isFull = true,
): string[] {
  const { style, width } = page;
  const expected = groupFindings(findings.filter(({ isExpected }) => isExpected));
  const failures = renderFailures(
    groupFindings(findings.filter(({ isExpected }) => !isExpected)),
    replayCommand,
    page,
  );
  if (expected.length === 0) return failures;
  const command = (finding: Finding): string => INDENT + style.command(replayCommand(finding));
  const shortest = shortestOf(expected.map(({ finding }) => finding));
  return [
    ...failures,
    "",
    ...wrap(
      `${counted(expected.length, "expected violation")}: the policy does not guarantee these invariants`,
      width,
    ).map((line) => style.strong(line)),
    "",
    ...expected.flatMap((group) => {
      const [title, seeds] = [visible(groupTitle(group)), `  ${groupSeeds(group)}`];
      if (!isFull)
        return style.notable(title) + style.faint(visibleAtMost(seeds, Math.max(0, width - title.length)));
      const summary = INDENT + visibleAtMost(group.finding.summary, width - INDENT.length);
      return [style.notable(title) + style.faint(visible(seeds)), summary, command(group.finding)];
    }),
    ...(isFull
      ? []
      : [
          "",
          ...wrap(
            "One counterexample (--open shows it in a browser; --full prints each violation's replay command):",
            width,
          ),
          ...indented(counterexampleOf(shortest, innerPage(page)), INDENT),
          command(shortest),
        ]),
  ];
}

const OPERATIONS_MAX = 4;

/** A finding's operations if they are worth printing, which means that there are only a few and all are key-value operations. */
function operationsOf({ violation }: Finding): readonly Operation[] {
  const { operations = [] } = violation ?? {};
  return operations.length <= OPERATIONS_MAX && operations.every(({ kind }) => kind !== "call")
    ? operations
    : [];
}

/** Picks the finding with the shortest counterexample, preferring those in which two or more operations conflict. */
function shortestOf(findings: readonly Finding[]): Finding {
  const size = (finding: Finding): number => {
    const { length } = operationsOf(finding);
    return length > 1 ? length : Infinity;
  };
  return findings.reduce((a, b) => (size(b) < size(a) ? b : a));
}

function counterexampleOf(finding: Finding, page: Page): string[] {
  return [...wrap(visible(finding.summary), page.width), ...operationLines(operationsOf(finding), page)];
}

const STOPPED: Readonly<Record<StoppedBy, string>> = {
  signal: "stopped before the end",
  time: "the time budget ran out",
  failures: "stopped early by --max-failures or --fail-fast",
};

export interface SummarizedProblems extends Pick<BaselineComparison, "news" | "known" | "decidingBudgetMs"> {
  readonly keptPlans: readonly KeptPlan[];
  /** A description of the shards whose reports are missing. */
  readonly missing?: string | null;
}

/** Renders the closing summary. Its last line is the verdict, and for services the lines before it say what was tested. */
export function campaignSummary(
  report: Pick<CampaignReport, "rows" | "stoppedBy"> & {
    readonly timings: Omit<CampaignReport["timings"], "rows">;
  },
  { news, known, keptPlans, decidingBudgetMs, missing = null }: SummarizedProblems,
  page: Page,
  details?: ReportDetails,
): string {
  const { rows, timings } = report;
  const sum = (of: (row: CampaignReport["rows"][number]) => number): number => sumOf(rows, of);
  const elapsedS = timings.elapsedMs / 1000;
  const workers = timings.workers > 0 ? counted(timings.workers, "worker") : "no worker thread";
  const errorCount = sum(({ tally }) => countErrors(tally));
  const errors = errorCount === 0 ? "" : ` and ${count(errorCount)} that ended in an error`;
  const figures =
    `${counted(sum(({ tally }) => runCountOf(tally)) - errorCount, "run")}${errors}, ` +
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
  const why = missing ?? (report.stoppedBy === null ? null : STOPPED[report.stoppedBy]);
  // The report can be empty, because a shard gets no seeds if there are more shards than seeds.
  const passed =
    rows.length === 0 && why === null
      ? style.notable("NOTHING RUN")
      : isOutOfTime(report)
        ? style.notable("NOTHING TESTED")
        : style.good(`OK: no unexpected violation${old}${hiddenKindsText(rows)}`);
  const notPassed = undecidedText(newCount, decidingBudgetMs) ?? `FAILED: ${failed.join(", ")}`;
  const verdict = failed.length > 0 ? style.bad(notPassed + old) : passed;
  const partial = why === null ? "" : style.notable(`PARTIAL, ${why}; `);
  const tested = (details?.testedLines(rows) ?? []).flatMap((line) => wrap(visible(line), page.width));
  return [...tested, `${partial}${verdict}; ${figures}`].join("\n");
}
