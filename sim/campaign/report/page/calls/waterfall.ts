/** The calls of one operation on a common time axis, with what the programs logged in between. */
import { actionButton, byId, element, fill, milliseconds, quiet } from "../dom.ts";
import type { RunModel } from "../run-model.ts";
import { frameText } from "./call-detail.ts";
import type { PageCall } from "./payload.ts";
import { cell, nameOfTarget, outcomeCells, rowButton, type Select, type SelectionTarget } from "./rows.ts";

/** The number of rows shown at a time, because background work may make thousands of calls. */
const ROWS_MAX = 30;
const DEPTH_MAX = 6;

interface Row extends SelectionTarget {
  readonly timeUs: number;
  /** The idle polls that follow this one, and are collapsed into its row. */
  readonly folded?: readonly Row[];
}

/** Collapses each run of consecutive idle polls into one row. */
function withPollsFolded(rows: readonly Row[], isIdle: (row: Row) => boolean): Row[] {
  const series: [Row, ...Row[]][] = [];
  for (const row of rows) {
    const last = series.at(-1);
    if (last !== undefined && isIdle(row) && isIdle(last[0])) last.push(row);
    else series.push([row]);
  }
  return series.map(([first, ...folded]) => (folded.length === 0 ? first : { ...first, folded }));
}

export function createWaterfall(
  model: RunModel,
  calls: readonly PageCall[],
  select: Select,
): { reveal(target: SelectionTarget): void } {
  const choice = byId("waterfall-group", HTMLSelectElement);
  const housekeeping = byId("housekeeping", HTMLInputElement);
  const polls = byId("idle-polls", HTMLInputElement);
  if (!calls.some(({ isIdle }) => isIdle)) polls.closest("label")?.remove();
  const groups = new Set(calls.map(({ group }) => group));
  for (const group of groups)
    choice.append(
      element("option", { value: group }, `${group} ${model.operationOf.get(group)?.request ?? ""}`),
    );
  const logs = groupedLogs(model, calls);
  let shown: readonly Row[] = [];

  function rowsNow(selected?: PageCall): Row[] {
    const own = calls.filter(({ group }) => group === choice.value);
    const rows = own
      .filter(
        (call) =>
          housekeeping.checked ||
          !call.isHousekeeping ||
          (call.result !== "ok" && !call.isIdle) ||
          call === selected,
      )
      .map(({ id, sentAt }): Row => ({ ...sentAt, call: id }));
    const all = [...logs.filter((log) => log.groups.has(choice.value)), ...rows].sort(
      (a, b) => a.event - b.event,
    );
    const isIdle = ({ call }: Row): boolean => call !== selected?.id && calls[call ?? -1]?.isIdle === true;
    return polls.checked ? all : withPollsFolded(all, isIdle);
  }

  function draw(rows: readonly Row[], first: number): void {
    shown = rows.slice(first, first + ROWS_MAX);
    const more = (count: number, word: string, next: number) =>
      count > 0 && actionButton(() => draw(rows, next), {}, `${count} ${word}`);
    fill(
      byId("waterfall", HTMLElement),
      more(first, "earlier", Math.max(0, first - ROWS_MAX)),
      ...(shown.length === 0 ? [quiet("No calls.")] : chart(model, calls, shown, select)),
      more(rows.length - first - ROWS_MAX, "later", first + ROWS_MAX),
    );
  }

  for (const input of [choice, housekeeping, polls])
    input.addEventListener("change", () => draw(rowsNow(), 0));
  draw(rowsNow(), 0);
  return {
    reveal(target) {
      const isTarget = (row: Row): boolean => nameOfTarget(row) === nameOfTarget(target);
      const call = calls[target.call ?? -1];
      const [group = call?.group ?? model.activity(target.event)] = logs.find(isTarget)?.groups ?? [];
      if (shown.some(isTarget) || !groups.has(group)) return;
      choice.value = group;
      const rows = rowsNow(call);
      draw(rows, Math.max(0, Math.min(rows.findIndex(isTarget) - ROWS_MAX / 2, rows.length - ROWS_MAX)));
    },
  };
}

/**
 * Assigns each log line to the operations whose calls its machine was handling at that instant.
 *
 * The operation that the trace records for the line is used only if it is one of those, or if there are none.
 * It can be wrong: after a wait for a lock or pool, it is the operation that released the resource.
 */
function groupedLogs(
  model: RunModel,
  calls: readonly PageCall[],
): (Row & { readonly groups: ReadonlySet<string> })[] {
  const instantOf = (event: number): string => `${model.machine[event]} ${model.timeUs[event]}`;
  const handled = new Map(model.logs.map((event) => [instantOf(event), new Set<string>()]));
  for (const { group, from, to, sentAt, receivedAt, answeredAt, endedAt } of calls) {
    for (const at of [sentAt, endedAt]) handled.get(`${from} ${at?.timeUs}`)?.add(group);
    for (const at of [receivedAt, answeredAt]) handled.get(`${to} ${at?.timeUs}`)?.add(group);
  }
  return model.logs.map((event) => {
    const [activity, near = new Set<string>()] = [model.activity(event), handled.get(instantOf(event))];
    const groups = near.size === 0 || near.has(activity) ? new Set([activity]) : near;
    return { event, call: null, timeUs: model.timeUs[event] ?? 0, groups };
  });
}

function chart(model: RunModel, calls: readonly PageCall[], rows: readonly Row[], select: Select): Node[] {
  const { machines } = model.payload;
  const timesUs = rows.flatMap(({ call, timeUs, folded }) => {
    const { receivedAt, answeredAt, endedAt } = calls[folded?.at(-1)?.call ?? call ?? -1] ?? {};
    return [receivedAt, answeredAt, endedAt, null].map((at) => at?.timeUs ?? timeUs);
  });
  const [fromUs, toUs] = [Math.min(...timesUs), Math.max(...timesUs)];
  const percent = (us: number): string => `${(100 * us) / Math.max(1, toUs - fromUs)}%`;
  function bar(name: string, startUs: number, endUs = startUs): Node {
    const made = cell(name);
    Object.assign(made.style, { left: percent(startUs - fromUs), width: percent(endUs - startUs) });
    return made;
  }
  const items = rows.map((row) => {
    const call = calls[row.call ?? -1];
    if (call === undefined) {
      return rowButton(
        row,
        select,
        cell("who", machines[model.machine[row.event] ?? -1] ?? ""),
        cell("said log", model.text(row.event)),
        cell("where"),
        cell("track", bar("note", row.timeUs)),
      );
    }
    if (row.folded !== undefined) {
      const endUs = calls[row.folded.at(-1)?.call ?? -1]?.endedAt?.timeUs;
      return rowButton(
        row,
        select,
        cell("who", machines[call.from] ?? ""),
        cell(
          "said folded",
          `${row.folded.length + 1} repeated calls with an empty answer, such as ${call.text}`,
        ),
        cell("where"),
        cell("track", bar("idle", row.timeUs, endUs)),
      );
    }
    const { result, receivedAt, answeredAt, endedAt } = call;
    const said = cell("said", cell("brief", call.text), ...outcomeCells(call));
    said.style.paddingLeft = `${Math.min(call.depth, DEPTH_MAX) * 14}px`;
    const waitedUs = endedAt?.timeUs ?? (result === "ok" ? receivedAt?.timeUs : toUs);
    const work = receivedAt === null ? [] : [bar("work", receivedAt.timeUs, answeredAt?.timeUs)];
    return rowButton(
      row,
      select,
      cell("who", machines[call.from] ?? ""),
      said,
      cell("where", frameText(call.source)),
      cell("track", bar(`wait ${result}`, row.timeUs, waitedUs), ...work),
    );
  });
  const axis = `${milliseconds(fromUs)} to ${milliseconds(toUs)} ms. Thick bar: the caller waits. Thin bar: the receiver works.`;
  return [quiet(axis), element("ol", {}, ...items.map((item) => element("li", {}, item)))];
}
