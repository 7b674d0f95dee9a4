import type { Drawing } from "../../../engine/check/drawing.ts";
import type { TransactionFinding } from "../../../engine/check/transactions/transaction-report.ts";
import { escapeHtml, htmlDocument } from "../html/document.ts";
import { plainPage } from "../text/page.ts";
import { counted } from "../text/units.ts";
import { visible } from "../text/visible.ts";
import { type CheckedFile, renderCheck } from "./check-report.ts";
import { CYCLE_STYLE, drawCycle } from "./cycle-drawing.ts";
import { drawHistory, HISTORY_STYLE } from "./history-drawing.ts";

const STYLE = `
pre{white-space:pre-wrap;overflow-wrap:anywhere}.scroll{overflow-x:auto}.card h3{margin:10px 0 4px}
.cycles{display:flex;flex-wrap:wrap;gap:8px 24px}.cycles ol{padding-left:20px;max-width:90ch}${HISTORY_STYLE}${CYCLE_STYLE}`;

/**
 * Renders an HTML page of checked histories, showing either their violations or a sequential order that
 * explains every response.
 */
export function checkPage(files: readonly CheckedFile[]): string {
  const [only] = files;
  return htmlDocument({
    title: "Histories",
    brand: "cache-sim check",
    heading: files.length === 1 && only !== undefined ? visible(only.file) : `${files.length} histories`,
    script: "campaign",
    style: STYLE,
    main: files.map(section).join("\n"),
  });
}

function section(checked: CheckedFile, index: number): string {
  const { checked: history, problems } = checked;
  const text = history === null ? problems : renderCheck(checked, plainPage);
  const findings = history?.transactions?.findings ?? [];
  const drawings = history?.drawings ?? [];
  return `<section class="card"><pre>${escapeHtml(text.join("\n"))}</pre></section>
${findings.map((finding, place) => cycles(finding, `a${index}-${place}`)).join("\n")}
${drawings.map(drawn).join("\n")}`;
}

function cycles({ anomaly, cycles }: TransactionFinding, id: string): string {
  if (cycles.length === 0) return "";
  const drawn = cycles.map((cycle, index) => {
    const reasons = cycle.steps.map(
      ({ from, to, reason }) => `<li>${escapeHtml(visible(`${from} before ${to}: ${reason}`))}</li>`,
    );
    const condition = cycle.condition === null ? "" : `<h3>${escapeHtml(visible(cycle.condition))}</h3>`;
    return `<div>${condition}${drawCycle(cycle, `${id}-${index}`)}<ol>${reasons.join("")}</ol></div>`;
  });
  return `<section class="card"><h2>${escapeHtml(anomaly)}</h2><div class="cycles">${drawn.join("")}</div></section>`;
}

function drawn(drawing: Drawing): string {
  const { title, operations, hiddenCount } = drawing;
  const isWrong = operations.some((operation) => operation.isWrong);
  const isOrdered = operations.some(({ place }) => place !== null);
  const says = isWrong
    ? "The operations in red contradict each other."
    : isOrdered
      ? "The numbers give a sequential order that explains every response."
      : "";
  const hidden = hiddenCount === 0 ? "" : ` ${counted(hiddenCount, "more operation")} not shown.`;
  const heading = title === null ? "History" : `Key ${visible(title)}`;
  return `<section class="card"><h2>${escapeHtml(heading)}</h2><p class="quiet">${says}${hidden}</p>${drawHistory(drawing)}</section>`;
}
