import type { BaselineComparison } from "../../search/document/baseline.ts";
import { pageFileName } from "../../search/plan-files.ts";
import type { CampaignDocument } from "../../search/document/document.ts";
import { subjectName, subjectTitle } from "../../../engine/contract/subject.ts";
import { seedsByName } from "../../search/finding-groups.ts";
import { type Finding, rowVerdict } from "../../search/findings.ts";
import { recoveryQuantileUs } from "../../search/recovery-tally.ts";
import { type HtmlCell, type HtmlColumn, htmlTable, nameHtml, textHtml } from "../html/table.ts";
import { count, span } from "../text/units.ts";
import { visible } from "../text/visible.ts";
import { findingsIn } from "./cases.ts";
import { COVERAGE_TITLES, coverageOf, kindText, noveltyText, type SubjectCoverage } from "./coverage.ts";
import { expectationRows, verdictWord } from "./expectations.ts";
import { keptPlanCommand, keptPlanTitle } from "./kept-plans.ts";
import type { PageLinks } from "./run-link.ts";
import { casesLeftText, hiddenKindsText, isFailure, isOutOfTime, verdictText } from "./verdict.ts";

export function verdictHtml(document: CampaignDocument, comparison: BaselineComparison): string {
  const { rows, stoppedBy } = document;
  const hasGaps =
    stoppedBy === "signal" || isOutOfTime(document) || casesLeftText(rows) || hiddenKindsText(rows);
  const kind = isFailure(document, comparison) ? "bad" : hasGaps ? "notable" : "good";
  return `<p id="verdict" class="verdict ${kind}">${textHtml(verdictText(document, comparison))}</p>\n`;
}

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
<pre tabindex="0"><code>${textHtml(keptPlanCommand(plan))}</code></pre></article>`,
  );
  return `<section class="card"><h2 class="bad">Kept plans with an unexpected result</h2>
${items.join("\n")}</section>`;
}

const jobColumns = (rows: CampaignDocument["rows"]) =>
  ["scenario", subjectTitle(rows.map((row) => row.policy))].map((title) => ({
    title,
    kind: "text" as const,
  }));

/** The results table, with one row per scenario and policy: the verdict, then how much was run. */
export function rowsTable({ rows }: CampaignDocument, findings: readonly Finding[]): string {
  return htmlTable({
    label: "Scenarios and policies",
    columns: [
      ...jobColumns(rows),
      { title: "verdict", kind: "fact" },
      { title: "broken (seeds)", kind: "text" },
      { title: "seeds", kind: "number" },
      { title: "virtual time", kind: "number" },
      { title: "operations", kind: "number" },
    ],
    rows: rows.map((row) => {
      const { scenario, policy, tally } = row;
      const own = findingsIn(row, findings);
      const broken = seedsByName(own).map(({ name, seedCount }) => `${textHtml(name)} ${count(seedCount)}`);
      return [
        textHtml(scenario),
        nameHtml(visible(subjectName(policy))),
        verdictCell(rowVerdict(row, own)),
        broken.join(", "),
        count(tally.seedCount),
        span(tally.virtualUs / 1000),
        count(tally.operations.total),
      ];
    }),
  });
}

function verdictCell(verdict: ReturnType<typeof rowVerdict>): HtmlCell {
  if (verdict === "failed") return { html: "FAILED", means: "bad" };
  return { html: verdict, means: verdict === "clean" ? "ok" : "notable" };
}

/**
 * The section that compares the scenarios' expected bounds with the measured values. Empty if there are no
 * bounds.
 */
export function gatesSection({ rows, campaign }: CampaignDocument): string {
  const expectations = expectationRows(rows, campaign.shard === null);
  if (expectations.length === 0) return "";
  const title = "What the scenarios expect";
  const meaning = { met: "ok", crossed: "bad", unmeasured: "bad", open: "notable" } as const;
  const table = htmlTable({
    label: title,
    columns: [
      ...jobColumns(rows),
      { title: "bound", kind: "fact" },
      { title: "verdict", kind: "fact" },
      { title: "measured", kind: "fact" },
      { title: "worst run", kind: "fact" },
    ],
    rows: expectations.map((expectation) => [
      textHtml(expectation.scenario),
      nameHtml(visible(subjectName(expectation.policy))),
      textHtml(expectation.bound),
      { html: verdictWord(expectation), means: meaning[expectation.verdict] },
      textHtml(expectation.measured),
      textHtml(expectation.worst),
    ]),
  });
  return `<section class="card"><h2>${title}</h2>${table}</section>`;
}

/** The section with recovery times after each kind of fault. Empty if there were no faults. */
export function recoveriesSection({ rows }: CampaignDocument): string {
  const recovered = rows.flatMap(({ scenario, policy, tally }) =>
    tally.recoveries.map((recovery) => ({ scenario, policy, recovery })),
  );
  if (recovered.length === 0) return "";
  const table = htmlTable({
    label: "Recovery",
    columns: [
      ...jobColumns(rows),
      { title: "fault", kind: "fact" },
      { title: "runs", kind: "number" },
      { title: "p50", kind: "number" },
      { title: "p99", kind: "number" },
    ],
    rows: recovered.map(({ scenario, policy, recovery }) => {
      const time = (share: number): string => {
        const us = recoveryQuantileUs(recovery, share);
        return us === null ? "never" : span(us / 1000);
      };
      return [
        textHtml(scenario),
        nameHtml(visible(subjectName(policy))),
        textHtml(recovery.kind),
        count(recovery.count),
        time(0.5),
        time(0.99),
      ];
    }),
  });
  return `<section class="card"><details><summary><h2>Recovery after the last fault</h2></summary>${table}</details></section>`;
}

/** The coverage section: a summary table with a growth curve, and the run count of every coverage point. */
export function coverageSection({ rows, campaign }: CampaignDocument): string {
  const coverage = coverageOf(rows, campaign.seeds);
  if (coverage.length === 0) return "";
  const number = (title: string): HtmlColumn => ({ title, kind: "number" });
  const table = htmlTable({
    label: "Coverage",
    columns: [
      { title: subjectTitle(coverage.map(({ policy }) => policy)), kind: "text" },
      ...COVERAGE_TITLES.map(number),
      number("new"),
      { title: "growth", kind: "fact" },
    ],
    rows: coverage.map(({ policy, kinds, novelty }) => [
      nameHtml(visible(subjectName(policy))),
      ...kinds.map(kindText),
      noveltyText(novelty),
      curve(policy, novelty.curve),
    ]),
  });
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

function curve(subject: string, points: readonly number[]): string {
  const most = Math.max(1, ...points);
  const at = (value: number, index: number): string =>
    `${((index * WIDTH) / points.length).toFixed(1)},${(HEIGHT - 1 - (value / most) * (HEIGHT - 2)).toFixed(1)}`;
  const line = [0, ...points].map(at).join(" ");
  const label = `${subjectName(subject)}: ${points.map(count).join(", ")}`;
  return `<svg width="${WIDTH}" height="${HEIGHT}" viewBox="0 0 ${WIDTH} ${HEIGHT}" role="img" aria-label="${textHtml(label)}"><polyline fill="none" stroke="currentColor" stroke-width="1.5" points="${line}"/></svg>`;
}
