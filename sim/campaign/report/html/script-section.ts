/**
 * The parts of a run's HTML report that only scripted tests have: the test's source, its timeline, and a
 * chart of the queries to the origin (the backing data source).
 */
import type { TraceEvent } from "../../../engine/kernel/trace-sink.ts";
import type { PageOperation, PagePayload } from "../page/payload.ts";
import { shortText, timelineCells, type TimelineRow } from "../run/script-timeline.ts";
import { escapeHtml } from "./document.ts";
import { htmlTable } from "./table.ts";

const ROWS_MAX = 40;
const LANES_MAX = 4;

/** The test that a script belongs to. Its lines are consecutive lines of `file`, without their secrets. */
export interface TestSource {
  readonly name: string;
  readonly file: string;
  readonly firstLine: number;
  readonly lines: readonly string[];
}

export function testSection({ name, file, firstLine, lines }: TestSource): string {
  const code = lines.map((line, at) => `${String(firstLine + at).padStart(4)}  ${line}`).join("\n");
  const source = `<p class="quiet">${escapeHtml(file)}</p><pre id="test-source" tabindex="0">${escapeHtml(code)}</pre>`;
  return `<section class="card" aria-labelledby="test-title"><h2 id="test-title">Test: ${escapeHtml(name)}</h2>${source}</section>`;
}

export function scriptSection(timeline: readonly TimelineRow[]): string {
  if (timeline.length === 0) return "";
  const table = htmlTable({
    label: "Calls and faults of the script",
    columns: [
      { title: "virtual ms", kind: "fact" },
      { title: "step", kind: "text" },
      { title: "source", kind: "fact" },
    ],
    rows: timelineCells(timeline, ROWS_MAX).map((cells) => cells.map(escapeHtml)),
  });
  return `<section id="script" class="card" aria-labelledby="script-title"><h2 id="script-title">Timeline of the script</h2>${table}</section>`;
}

/** Adds the origin's queries as bars below those of the clients. Overlapping queries get further lanes. */
export function withOriginLanes(
  payload: PagePayload,
  timeline: readonly TimelineRow[],
  events: readonly TraceEvent[],
): PagePayload {
  const queries = timeline.filter(({ kind }) => kind === "query");
  if (queries.length === 0) return payload;
  const idOf = (event: TraceEvent | undefined): string =>
    (event?.data as { id: string } | undefined)?.id ?? "";
  const arrivals = events.filter(({ kind }) => kind === "origin.query");
  const responses = new Map(
    events.filter(({ kind }) => kind === "origin.response").map((event) => [idOf(event), event.index]),
  );
  const freeFromUs: number[] = [];
  const bars = queries.map(({ startUs, endUs, what, result = "", isOk }, index): PageOperation => {
    const free = freeFromUs.findIndex((us) => us <= startUs);
    const lane = free < 0 ? Math.min(freeFromUs.length, LANES_MAX - 1) : free;
    freeFromUs[lane] = Math.max(freeFromUs[lane] ?? 0, endUs ?? Infinity);
    const id = idOf(arrivals[index]);
    return {
      id,
      client: payload.clients.length + lane,
      key: "",
      request: shortText(what.replace("sim.origin.", "")),
      answer: shortText(result),
      result: isOk === undefined ? "indeterminate" : isOk ? "ok" : "fail",
      callUs: startUs,
      returnUs: endUs ?? null,
      callEvent: arrivals[index]?.index ?? null,
      returnEvent: responses.get(id) ?? null,
    };
  });
  const lanes = freeFromUs.map((_, lane) => (lane === 0 ? "origin" : `origin ${lane + 1}`));
  return {
    ...payload,
    clients: [...payload.clients, ...lanes],
    operations: [...payload.operations, ...bars],
  };
}
