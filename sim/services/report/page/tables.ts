/** HTML tables that show what a service campaign tested. */
import type { FaultCount, RaceCount } from "../../../campaign/trials/count-schemas.ts";
import { groupBy } from "../../../engine/kernel/collections.ts";
import type { TrialFault } from "../../../campaign/trials/trials.ts";
import { type HtmlCell, htmlTable, textHtml } from "../../../campaign/report/html/table.ts";
import { counted } from "../../../campaign/report/text/units.ts";
import type { CodeSummary } from "../../../campaign/report/campaign/code-coverage.ts";
import { faultCellText, severityOf } from "../fault-table.ts";
import type { Property } from "../properties.ts";
import type { RouteTable } from "../route-table.ts";
import { SEVERITIES } from "../../../campaign/search/severity.ts";

export const severityTable = (): string =>
  htmlTable({
    label: "Severities",
    columns: [
      { title: "severity", kind: "text" },
      { title: "damage", kind: "text" },
      { title: "meaning", kind: "text" },
    ],
    rows: SEVERITIES.map(({ name, kinds, meaning }) => [
      `<span class="level ${name}">${name}</span>`,
      kinds.join(", "),
      meaning,
    ]),
  });

const MEANINGS: Readonly<Record<Property["verdict"], string>> = {
  broken: "bad",
  warning: "notable",
  accepted: "notable",
  held: "ok",
  "no violation": "plain",
  "not tested": "faint",
};

export function propertiesTable(properties: readonly Property[], label: string): string {
  const table = htmlTable({
    label,
    columns: [
      { title: "property", kind: "text" },
      { title: "verdict", kind: "fact" },
      { title: "exercised in", kind: "text" },
      { title: "findings", kind: "text" },
    ],
    rows: properties.map(({ name, checks, verdict, tests, requires, ids }) => [
      `${textHtml(name)} <code>${textHtml(checks.join(", "))}</code>`,
      { html: verdict, means: MEANINGS[verdict] },
      verdict === "not tested" ? { html: requires, means: "faint" } : tests,
      ids.map((id) => `<a class="mono" href="#finding-${id}">${id}</a>`).join(" "),
    ]),
  });
  const own = properties.some(({ verdict }) => verdict === "no violation")
    ? `<p class="quiet">Your own invariants get “no violation”, since cache-sim cannot tell whether a run gave them anything to check.</p>`
    : "";
  return table + own;
}

const FAULTS: Readonly<Record<TrialFault, string>> = {
  error: "a call fails",
  reset: "a call's connection breaks",
  slow: "a call's response is slow",
  kill: "the process is killed after a call",
  SIGTERM: "the process is asked to stop",
  retry: "the client sends the request again",
  redelivery: "an event or a job is delivered twice, or late",
  read: "the client reads its own write",
  start: "all replicas start at once",
  away: "a data store is unreachable while the programs start",
  cold: "a call fails during the first request after startup",
};

export function routesTable({ hasRaces, faults, rows }: RouteTable, label: string): string {
  const hasScaleOut = rows.some(({ scaleOut }) => scaleOut !== undefined);
  const table = htmlTable({
    label,
    columns: [
      { title: "request", kind: "text" },
      ...(hasRaces ? ["races", ...faults] : faults).map((title) => ({ title, kind: "fact" }) as const),
      ...(hasScaleOut ? [{ title: "scale-out", kind: "fact" } as const] : []),
      { title: "remark", kind: "text" },
    ],
    rows: rows.map(({ request, problem, skipped, races, scaleOut, cells }) => [
      `<code>${textHtml(request)}</code>`,
      ...(hasRaces ? [races, ...cells] : cells).map(countCell),
      ...(hasScaleOut ? [countCell(scaleOut)] : []),
      problem === null
        ? { html: textHtml(remarkOf(skipped, races, cells)), means: "faint" }
        : { html: `<b>Never worked:</b> ${textHtml(problem)}`, means: "notable" },
    ]),
  });
  const columns = [
    ...(hasRaces ? ["<b>races</b>: pairs with another request, or with itself"] : []),
    ...faults.map((fault) => `<b>${fault}</b>: ${FAULTS[fault]}`),
    ...(hasScaleOut ? ["<b>scale-out</b>: sequences on one instance and on two"] : []),
  ];
  const legend = `<p class="quiet">Each cell shows trials passed / trials checked. ! marks a failure, ? a warning, and an empty cell was not tried. ${columns.join("; ")}.</p>`;
  return `<div class="routes">${table}</div>${columns.length === 0 ? "" : legend}`;
}

function remarkOf(
  skipped: string | null,
  races: RaceCount | undefined,
  cells: readonly (FaultCount | undefined)[],
): string {
  if (races === undefined && !cells.some(Boolean))
    return `Worked, but was not tested for races or partial failures${skipped === null ? "" : `: ${skipped}`}`;
  return races === undefined || races.untested === 0
    ? ""
    : `${counted(races.untested, "pair")} could not be judged`;
}

function countCell(count: FaultCount | RaceCount | undefined): HtmlCell {
  if (count === undefined || count.held + count.warned + count.failed === 0) return { html: "" };
  return { html: faultCellText(count), means: (["ok", "notable", "bad"] as const)[severityOf([count])] };
}

export function catchBlocks(summary: CodeSummary | null): string {
  if (summary === null)
    return `<p class="quiet">Code coverage was not measured. <code>run</code> measures it with <code>--html</code>, <code>--output html</code> or <code>--output lcov</code>, and leaves out node_modules.</p>`;
  const { missed, catchCount, shares } = summary;
  const files = [...groupBy(missed, ({ file }) => file)].map(
    ([file, own]) =>
      `<li><code>${textHtml(file)}</code>: ${own.length === 1 ? "line" : "lines"} ${own.map(({ line }) => line).join(", ")}</li>`,
  );
  const verdict =
    missed.length > 0
      ? `<p>No run reached ${missed.length === 1 ? "this error handler" : "these error handlers"}, so no verdict covers ${missed.length === 1 ? "it" : "them"}:</p><ul class="files">${files.join("")}</ul>`
      : `<p>${catchCount === 0 ? "The code that was loaded has no catch block." : "Every catch block has run."}</p>`;
  return `${verdict}<p class="quiet">Of the files that were loaded, the runs reached ${shares}.</p>`;
}
