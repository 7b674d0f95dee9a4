import { type BaselineComparison, groupCompared } from "../../search/document/baseline.ts";
import { type CampaignDocument, documentFindings } from "../../search/document/document.ts";
import { type FindingGroup, groupFindings } from "../../search/finding-groups.ts";
import type { Finding } from "../../search/findings.ts";
import { pageFileName } from "../../search/plan-files.ts";
import { escapeHtml, htmlDocument } from "../html/document.ts";
import { textHtml } from "../html/table.ts";
import { findingCommand, scenarioFileOf } from "./cases.ts";
import { groupOthers, groupSeeds, groupTitle } from "./group-text.ts";
import { coverageSection, gatesSection, recoveriesSection, rowsTable } from "./index-tables.ts";
import { keptPlanCommand, keptPlanTitle } from "./kept-plans.ts";
import { testedLines } from "./tested.ts";
import { isFailure, verdictText } from "./verdict.ts";

export interface IndexPageOptions {
  /** Where the page of a run is, from where this one is; null where there is none. */
  readonly linkOf: (name: string) => string | null;
}

const STYLE = `
summary h2{display:inline}
article{margin:12px 0}article p{margin:4px 0;max-width:110ch}article h3{overflow-wrap:anywhere}
pre{padding:6px 12px;background:var(--raised);border-radius:8px;margin:6px 0;white-space:pre-wrap;overflow-wrap:anywhere}
.card>h2{margin-bottom:8px}.card .quiet+.scroll{margin-top:8px}`;

/** The whole campaign on one page: what is wrong, then every row, then how recovery went. */
export function indexPage(
  document: CampaignDocument,
  comparison: BaselineComparison,
  options: IndexPageOptions,
): string {
  const { news, known, vanished } = groupCompared(comparison);
  const findings = documentFindings(document);
  const measured = groupFindings(findings.filter(({ isExpected }) => isExpected));
  const { first, last } = document.campaign.seeds;
  const kind = isFailure(document, comparison) ? "bad" : "good";
  const list = (title: string, listed: readonly FindingGroup[], open: boolean): string =>
    listed.length === 0
      ? ""
      : `<section class="card"><details${open ? " open" : ""}><summary><h2>${escapeHtml(title)} (${listed.length})</h2></summary>
${listed.map((group) => article(group, document, options)).join("\n")}</details></section>`;
  return htmlDocument({
    title: "Campaign",
    brand: "cache-sim",
    heading: `Campaign, seeds ${first} to ${last}`,
    aside: `<p id="verdict" class="verdict ${kind}">${escapeHtml(verdictText(document, comparison))}</p>\n`,
    style: STYLE,
    script: "campaign",
    main: [
      withoutPages(findings, options),
      keptPlans(document),
      list("New problems", news, true),
      list("Known problems", known, true),
      list("Gone since the baseline", vanished, true),
      testedSection(document),
      `<section class="card"><h2>Scenarios and policies</h2>${rowsTable(document, findings)}</section>`,
      gatesSection(document),
      coverageSection(document),
      recoveriesSection(document),
      list("Broken, but not promised", measured, false),
    ].join("\n"),
  });
}

/** Says why no run can be looked at, where that is so. */
function withoutPages(findings: readonly Finding[], { linkOf }: IndexPageOptions): string {
  if (findings.length === 0 || findings.some((finding) => linkOf(pageFileName(finding)) !== null)) return "";
  return `<p class="quiet">There are no HTML reports of single runs: <code>cache-sim run --html</code> writes them, and the lines below show the runs in a terminal.</p>`;
}

function testedSection({ rows }: CampaignDocument): string {
  const lines = testedLines(rows).map((line) => `<p>${textHtml(line)}</p>`);
  return lines.length === 0
    ? ""
    : `<section class="card"><h2>What was tested</h2>${lines.join("\n")}</section>`;
}

function keptPlans({ keptPlans: plans }: CampaignDocument): string {
  if (plans.length === 0) return "";
  const items = plans.map(
    (plan) => `<article><h3>${textHtml(keptPlanTitle(plan))}</h3>
<p>${textHtml(plan.summary)}</p>
<pre tabindex="0"><code>${textHtml(keptPlanCommand(plan))}</code></pre></article>`,
  );
  return `<section class="card"><h2 class="bad">Kept plans with an unexpected result</h2>
${items.join("\n")}</section>`;
}

function article(group: FindingGroup, document: CampaignDocument, { linkOf }: IndexPageOptions): string {
  const { finding } = group;
  const others = groupOthers(group);
  const file = scenarioFileOf(document, finding);
  const address = linkOf(pageFileName(finding));
  const link = address === null ? "" : ` <a href="${escapeHtml(address)}">look at the run</a>`;
  return `<article><h3>${textHtml(groupTitle(group))}</h3>
<p>${textHtml(finding.summary)}</p>
<p class="quiet">${textHtml(groupSeeds(group))}${others === null ? "" : `; ${textHtml(others)}`}${link}</p>
<pre tabindex="0"><code>${textHtml(findingCommand(finding, file))}</code></pre></article>`;
}
