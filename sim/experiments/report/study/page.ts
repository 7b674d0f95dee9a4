import { measureByName } from "../../../engine/check/measures/index.ts";
import { type Conduct, conductsOf } from "../../study/conduct.ts";
import type { StudyReport } from "../../study/explore.ts";
import type { StudyRow } from "../../study/study-row.ts";
import { escapeHtml, htmlDocument } from "../../../campaign/report/html/document.ts";
import { type HtmlCell, type HtmlColumn, htmlTable, nameHtml } from "../../../campaign/report/html/table.ts";
import { withFailures } from "../../study/statistics.ts";
import { chartsOf } from "./charts.ts";
import { CHARTS_PAGE_STYLE, chartFigure } from "../../../campaign/report/html/charts/draw-chart.ts";
import { safeLoadTables } from "./safe-loads.ts";
import { yearlyTables } from "./yearly-tables.ts";
import { plotsOf } from "./plots.ts";
import { type NotedTable, type Series, seriesOf, tablesOf } from "./series.ts";
import { differenceWithInterval, withInterval } from "./figures.ts";
import { measuresUnder, withoutEmptyColumns } from "./filled-columns.ts";
import { OUTSIDE, promiseTexts, shortPromise } from "./promises.ts";
import { type StudyConclusion, answerOf } from "./answer.ts";
import { basisOf, summaryOf } from "./summary.ts";
import { legend } from "./table.ts";
import { type BrokenRun, brokenRunOf, brokenTexts, replayOf } from "./violations.ts";

export interface ShownRuns {
  readonly studyFile: string;
  /** The path of a run's HTML page, relative to the study's page. Null if none was written. */
  readonly pageOf: (run: BrokenRun) => string | null;
}

/**
 * Renders a study as an HTML page. Every figure is in a static table. The script only sorts them, and plots one measure against
 * another.
 */
export function studyPage(report: StudyReport, shown: ShownRuns): string {
  const conducts = conductsOf(report);
  const conclusions = listHtml(summaryOf(report, conducts));
  return htmlDocument({
    title: report.name,
    brand: "cache-sim study",
    heading: report.name,
    script: "study",
    style: STYLE,
    data: dataOf(report, conducts),
    main: `<p>${escapeHtml(report.story)}</p>
${answerSection(answerOf(report, conducts), basisOf(report))}
${[...yearlyTables(report), ...safeLoadTables(report)].map(notedSection).join("")}${promisesSection(conducts)}
${seriesOf(report).map(seriesSection).join("\n")}${conclusions === "" ? "" : `<section class="card"><h2>Conclusions</h2>${conclusions}</section>`}
${frontSection(report)}
${report.conditions.map((condition) => conditionSection(report, condition)).join("\n")}
${brokenSection(report, shown)}
<p class="quiet">${escapeHtml(legend(report))}</p>`,
  });
}

function answerSection({ headline, reasons, others }: StudyConclusion, basis: readonly string[]): string {
  return `<section class="card" id="answer"><h2>${escapeHtml(headline)}</h2>${listHtml(reasons)}
${reasons.length > 0 && others.length > 0 ? "<h3>Other policies</h3>" : ""}${listHtml(others)}
<p class="quiet">${escapeHtml(basis.join(" "))}</p></section>`;
}

function listHtml(sentences: readonly string[]): string {
  const items = sentences.map((sentence) => `<li>${escapeHtml(sentence)}</li>`);
  return items.length === 0 ? "" : `<ul class="summary">${items.join("")}</ul>`;
}

function seriesSection(series: Series): string {
  const tables = tablesOf(series).map(({ title, head, rows }) => {
    const columns = head.map((text, index): HtmlColumn => ({
      title: text,
      kind: index === 0 ? "text" : "fact",
    }));
    const cells = rows.map((row) => row.map(escapeHtml));
    return `<h3>${escapeHtml(title)}</h3>${htmlTable({ label: `${series.name}: ${title}`, columns, rows: cells })}`;
  });
  return `<section class="card series"><h2>${escapeHtml(series.name)}</h2>
<div class="charts">${plotsOf(series).map(chartFigure).join("\n")}</div>
<details><summary>Figures</summary>${tables.join("\n")}</details></section>`;
}

function notedSection({ title, head, rows, notes }: NotedTable): string {
  const columns = head.map((text): HtmlColumn => ({ title: text, kind: "text" }));
  const table = htmlTable({ label: title, columns, rows: rows.map((row) => row.map(escapeHtml)) });
  return `<section class="card"><h2>${escapeHtml(title)}</h2>${table}<p class="quiet">${escapeHtml(notes.join(" "))}</p></section>`;
}

function frontSection({ measures, conditions }: StudyReport): string {
  const choice = (id: string, title: string, names: readonly string[]): string =>
    `<label>${title} <select id="${id}">${names.map((name) => `<option>${escapeHtml(name)}</option>`).join("")}</select></label>`;
  return `<section class="card" aria-labelledby="front-title"><div class="bar"><h2 id="front-title">Trade-offs</h2>
<div class="tools">${choice("across", "Across", measures)} ${choice("up", "Up", measures)} ${choice("under", "Under", conditions)}</div></div>
<div id="front"></div><p class="quiet" id="front-text" role="status"></p></section>`;
}

function promisesSection(conducts: readonly Conduct[]): string {
  const { title, lines, remarks } = promiseTexts(conducts);
  const table = htmlTable({
    label: title,
    ...withoutEmptyColumns(
      ["policy", "promises", "verdict", OUTSIDE].map((name): HtmlColumn => ({ title: name, kind: "text" })),
      lines.map(({ policy, promises, verdict, isBroken, others }): (HtmlCell | string)[] => [
        nameHtml(policy),
        escapeHtml(promises),
        { html: escapeHtml(verdict), means: isBroken ? "bad" : "ok" },
        escapeHtml(others),
      ]),
    ),
  });
  return `<section class="card" id="promises"><h2>${escapeHtml(title)}</h2>
${table}
${remarks.map((remark) => `<p class="quiet">${withCode(escapeHtml(remark))}</p>`).join("")}</section>`;
}

function withCode(html: string): string {
  return html.replaceAll(/`([^`]*)`/g, "<code>$1</code>");
}

function conditionSection(report: StudyReport, condition: string): string {
  const rows = report.rows.filter((row) => row.condition === condition);
  const measures = measuresUnder(report, condition).map(({ name }): HtmlColumn => {
    return { title: name, kind: "fact", summary: measureByName(name)?.summary ?? "" };
  });
  const table = htmlTable({
    label: `Figures, ${condition}`,
    ...withoutEmptyColumns<HtmlColumn, HtmlCell>(
      [{ title: "policy", kind: "text" }, ...measures, { title: "broken", kind: "text" }],
      rows.map((row) => tableRow(report, row)),
    ),
    isSortable: true,
  });
  return `<section class="card"><h2>${escapeHtml(condition === "all" ? "Results" : condition)}</h2>
${table}
<details class="curves"${report.sweeps === undefined ? " open" : ""}><summary>Curves</summary><div class="charts">${chartsOf(report, condition)}</div></details></section>`;
}

function tableRow(report: StudyReport, row: StudyRow): HtmlCell[] {
  const cells = measuresUnder(report, row.condition).map(({ name, index }): HtmlCell => {
    const [estimate, paired] = [row.estimates[index], row.differences[index]];
    if (estimate === undefined || paired === undefined) return { html: "" };
    const isBase = row.policy === report.baseline;
    // Split the value from its interval, so that value, interval and difference can be stacked in a narrow cell.
    const [, value = "", reach = ""] = /^(no end|\S*) ?(.*)$/.exec(withInterval(name, estimate)) ?? [];
    const behind = isBase || paired.value === null ? "" : differenceWithInterval(name, paired);
    const parts = [reach, behind].filter((part) => part !== "");
    const quiet = parts.map((part) => ` <span class="quiet">${escapeHtml(part)}</span>`);
    return {
      html: escapeHtml(value) + quiet.join(""),
      value:
        estimate.endlessCount !== undefined || withFailures(estimate).value === Infinity
          ? Number.MAX_SAFE_INTEGER
          : estimate.value,
    };
  });
  const broken = brokenTexts(row).map(({ text, isPromised }) =>
    isPromised
      ? `<strong>${escapeHtml(text)}</strong>`
      : '<a href="#broken">invariants that were not guaranteed</a>',
  );
  return [{ html: nameHtml(row.policy) }, ...cells, { html: broken.join("<br>") }];
}

/** Renders each policy's violations by condition, each with its replay command and, if there is one, a link to the run's page. */
function brokenSection(report: StudyReport, { studyFile, pageOf }: ShownRuns): string {
  const rows = report.policies.flatMap((policy) =>
    report.rows
      .filter((row) => row.policy === policy)
      .flatMap((row) => {
        const run = brokenRunOf(row);
        if (run === null) return [];
        const page = pageOf(run);
        const look =
          page === null
            ? ""
            : `<a href="${escapeHtml(encodeURI(page))}">${escapeHtml(`The run of seed ${run.seed}`)}</a><br>`;
        const broken = brokenTexts(row).map(({ text, isPromised }) =>
          isPromised ? `<strong>${escapeHtml(text)}</strong>` : escapeHtml(text),
        );
        const command = `<code>${escapeHtml(replayOf(studyFile, run))}</code>`;
        return [[nameHtml(policy), escapeHtml(row.condition), broken.join("<br>"), look + command]];
      }),
  );
  const table = htmlTable({
    label: "What breaks",
    columns: ["policy", "under", "breaks", "see it"].map((title) => ({ title, kind: "text" })),
    rows,
  });
  const nothing = `<p>No run broke anything.</p>`;
  return `<section class="card" id="broken"><h2>What breaks</h2>${rows.length === 0 ? nothing : table}</section>`;
}

function dataOf({ measures, rows }: StudyReport, conducts: readonly Conduct[]): unknown {
  const promises = new Map(conducts.map((conduct) => [conduct.policy, shortPromise(conduct)]));
  return {
    measures,
    better: measures.map((name) => measureByName(name)?.better ?? "less"),
    units: measures.map((name) => measureByName(name)?.unit ?? ""),
    rows: rows
      .filter(({ unsupported }) => unsupported === undefined)
      .map(({ condition, policy, estimates }) => {
        return { condition, policy, promise: promises.get(policy), estimates };
      }),
  };
}

const STYLE = `
#answer{border-left:4px solid var(--accent)}#answer h2{font-size:19px;overflow-wrap:anywhere}#answer h3,#answer p{margin-top:14px}
.summary{margin-top:10px;padding-left:20px;display:grid;gap:4px}
@media (min-width:641px){.sortable td .quiet{display:block;font-size:12px}.sortable td,.sortable th{padding:4px 7px}.sortable td,.sortable thead th{white-space:normal}.sortable thead button{text-align:left}.sortable td.text{min-width:110px}}
section.card>h2+*{margin-top:8px}.card>.scroll+.quiet{margin-top:8px}
${CHARTS_PAGE_STYLE}
#front svg{width:100%;height:auto;display:block;max-width:900px}#front text{fill:var(--soft);font-size:12px}
#front ol{margin:4px 0 8px;padding-left:28px;font-size:13px;columns:auto 320px}
.dot{fill:var(--accent)}.dot.off{fill:var(--soft)}.bar-line{stroke:var(--soft)}
.front-line{fill:none;stroke:var(--accent);stroke-dasharray:4 4;opacity:.6}#front text.policy{fill:var(--ink);font-weight:600}`;
