import { pageFileName } from "../../search/plan-files.ts";
import type { CampaignDocument } from "../../search/document/document.ts";
import { subjectName } from "../../../engine/contract/subject.ts";
import type { Finding } from "../../search/findings.ts";
import { recoveryQuantileUs } from "../../search/recovery-tally.ts";
import { groupFailures } from "../../search/finding-groups.ts";
import { commandButtonHtml, commandHtml } from "../html/command.ts";
import { escapeHtml } from "../html/document.ts";
import { textHtml } from "../html/table.ts";
import { count, span } from "../text/units.ts";
import { coverageColumns, coverageOf, type SubjectCoverage } from "./coverage.ts";
import { expectationColumns, expectationRows } from "./expectations.ts";
import { keptPlanCommand, keptPlanTitle } from "./kept-plans.ts";
import { findingCommand, scenarioFileOf } from "./cases.ts";
import { type PageLinks, runLink } from "./run-link.ts";
import { leftLines, type Verdict, verdictSentence, verdictTone } from "./verdict.ts";
import { RESULT_COLUMNS, type ResultRow, resultRows } from "./result-columns.ts";
import { jobColumns, pageTable, type TableColumn } from "./table-formats.ts";

export function verdictHtml(verdict: Verdict, document: CampaignDocument): string {
  return `<p id="verdict" class="verdict ${verdictTone(verdict)}">${textHtml(verdictSentence(verdict, document))}</p>\n`;
}

export const leftHtml = (verdict: Verdict): string =>
  leftLines(verdict)
    .map((line) => `<p class="notable">${textHtml(line)}</p>`)
    .join("");

/** A note that explains why there are no links to runs. Empty if any finding has an HTML page. */
export function withoutPages(findings: readonly Finding[], { linkOf }: PageLinks): string {
  if (findings.length === 0 || findings.some((finding) => linkOf(pageFileName(finding)) !== null)) return "";
  return `<p class="quiet">There are no HTML reports of single runs: <code>cache-sim run --html</code> writes them, and the lines below show the runs in a terminal.</p>`;
}

export function keptPlansSection({ keptPlans: plans }: CampaignDocument): string {
  if (plans.length === 0) return "";
  const items = plans.map(
    (plan) => `<article><h3>${textHtml(keptPlanTitle(plan))}</h3>
<p>${textHtml(plan.summary)}</p>
${commandHtml(keptPlanCommand(plan))}</article>`,
  );
  return `<section class="card"><h2 class="bad">Kept plans with an unexpected result</h2>
${items.join("\n")}</section>`;
}

/**
 * The results table, with one row per scenario and policy: the verdict, then how much was run. A failed row
 * has the link and the command of its first failure.
 */
export function rowsTable(document: CampaignDocument, links: PageLinks): string {
  const { verdict, broken, seeds, virtualTime, operations } = RESULT_COLUMNS;
  const failureOf = ({ findings }: ResultRow): Finding | undefined => groupFailures(findings)[0]?.finding;
  function verdictCell(row: ResultRow): string {
    const [failure, text] = [failureOf(row), textHtml(verdict.text(row))];
    const address = failure === undefined ? null : runLink(failure, links);
    return address === null ? text : `<a href="${escapeHtml(address)}" title="Look at the run">${text}</a>`;
  }
  function brokenCell(row: ResultRow): string {
    const failure = failureOf(row);
    return (
      textHtml(broken.text(row)) +
      (failure ? commandButtonHtml(findingCommand(failure, scenarioFileOf(document, failure))) : "")
    );
  }
  const columns = [
    ...jobColumns(document.rows),
    { ...verdict, html: verdictCell },
    { ...broken, html: brokenCell },
    seeds,
    virtualTime,
    operations,
  ];
  return pageTable("Scenarios and policies", columns, resultRows(document));
}

/**
 * The section that compares the scenarios' expected bounds with the measured values. Empty if there are no
 * bounds.
 */
export function gatesSection({ rows, campaign }: CampaignDocument): string {
  const expectations = expectationRows(rows, campaign.shard === null);
  if (expectations.length === 0) return "";
  const title = "What the scenarios expect";
  const table = pageTable(title, expectationColumns(rows), expectations);
  return `<section class="card"><h2>${title}</h2>${table}</section>`;
}

/** The section with recovery times after each kind of fault. Empty if there were no faults. */
export function recoveriesSection({ rows }: CampaignDocument): string {
  const recovered = rows.flatMap(({ scenario, policy, tally }) =>
    tally.recoveries.map((recovery) => ({ scenario, policy, recovery })),
  );
  if (recovered.length === 0) return "";
  type Column = TableColumn<(typeof recovered)[number]>;
  const quantile = (title: string, share: number): Column => ({
    title,
    kind: "number",
    text({ recovery }) {
      const us = recoveryQuantileUs(recovery, share);
      return us === null ? "never" : span(us / 1000);
    },
  });
  const columns: Column[] = [
    ...jobColumns(rows),
    { title: "fault", kind: "fact", text: ({ recovery }) => recovery.kind },
    { title: "runs", kind: "number", text: ({ recovery }) => count(recovery.count) },
    quantile("p50", 0.5),
    quantile("p99", 0.99),
  ];
  const table = pageTable("Recovery", columns, recovered);
  return `<section class="card"><details><summary><h2>Recovery after the last fault</h2></summary>${table}</details></section>`;
}

/** The coverage section: a summary table with a growth curve, and the run count of every coverage point. */
export function coverageSection({ rows, campaign }: CampaignDocument): string {
  const coverage = coverageOf(rows, campaign.seeds);
  if (coverage.length === 0) return "";
  const growth = { title: "growth", kind: "fact", text: () => "", html: curve } as const;
  const table = pageTable("Coverage", [...coverageColumns(coverage, "new"), growth], coverage);
  return `<section class="card"><h2>Coverage</h2>
<p class="quiet">Coverage is relative to what these scenarios can reach. New: state transitions that only the last tenth of the seeds reached. Growth: transitions covered after each tenth of the seeds.</p>
${table}
${coverage.map(names).join("\n")}</section>`;
}

function names({ policy, kinds }: SubjectCoverage): string {
  const items = kinds.flatMap(({ title, met, missed }) => {
    const all = [
      ...missed.map((name) => `<b class="notable">${textHtml(name)} never</b>`),
      ...met.map(([name, runs]) => `${textHtml(name)} ${count(runs)}`),
    ];
    return all.length === 0 ? [] : [`<li>${title}: ${all.join(", ")}</li>`];
  });
  return `<details><summary>${textHtml(subjectName(policy))}: runs per coverage point</summary><ul>${items.join("")}</ul></details>`;
}

const WIDTH = 120;
const HEIGHT = 28;

function curve({ policy, novelty: { curve: points } }: SubjectCoverage): string {
  const most = Math.max(1, ...points);
  const at = (value: number, index: number): string =>
    `${((index * WIDTH) / points.length).toFixed(1)},${(HEIGHT - 1 - (value / most) * (HEIGHT - 2)).toFixed(1)}`;
  const line = [0, ...points].map(at).join(" ");
  const label = `${subjectName(policy)}: ${points.map(count).join(", ")}`;
  return `<svg width="${WIDTH}" height="${HEIGHT}" viewBox="0 0 ${WIDTH} ${HEIGHT}" role="img" aria-label="${textHtml(label)}"><polyline fill="none" stroke="currentColor" stroke-width="1.5" points="${line}"/></svg>`;
}
