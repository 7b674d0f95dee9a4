import type { CampaignDocument } from "../../search/document/document.ts";
import { subjectName, subjectTitle } from "../../../engine/contract/subject.ts";
import { type HtmlColumn, htmlTable, nameHtml, textHtml } from "../html/table.ts";
import { count } from "../text/units.ts";
import { visible } from "../text/visible.ts";
import { COVERAGE_TITLES, coverageOf, kindText, noveltyText, type SubjectCoverage } from "./coverage.ts";

/** What a campaign exercised, for its page: a table, everything by name, and a curve of what was new. */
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
<p class="quiet">Covered, of what these scenarios can reach. New: state transitions that only the last tenth of the seeds reached. Growth: transitions covered after each tenth of the seeds.</p>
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
