import type { Arrow } from "./arrow.ts";
import { callArrows } from "./calls/call-arrows.ts";
import type { PageAbsence, PageOperation, PagePayload } from "./payload.ts";
import { programText, scalarText } from "./program-text.ts";
import { shortIncarnations } from "./short-incarnations.ts";

/**
 * The run in the form that the views need: events addressed by index, messages as arrows, and operations by
 * id.
 */
export interface RunModel {
  readonly payload: PagePayload;
  readonly count: number;
  readonly timeUs: Float64Array;
  /** Each event's machine index, or -1 if it belongs to no machine. */
  readonly machine: Int32Array;
  /** The index of each event's cause, or -1 if it has none. */
  readonly cause: Int32Array;
  readonly arrows: readonly Arrow[];
  /**
   * The instantaneous events that are marked on a machine's lane: disk errors, process failures, operator
   * commands and detours.
   */
  readonly marks: readonly number[];
  /** Events in which programs print, assert or end. */
  readonly logs: readonly number[];
  /** The log lines, facts and assertions of a policy. */
  readonly remarks: readonly number[];
  readonly outages: readonly PageAbsence[];
  readonly operationOf: ReadonlyMap<string, PageOperation>;
  readonly steps: readonly { readonly event: number }[];
  kind(event: number): string;
  activity(event: number): string;
  /** The activity for display: an operation's name in place of its id. */
  activityName(event: number): string;
  key(event: number): string | null;
  data(event: number): Readonly<Record<string, unknown>>;
  text(event: number): string;
}

export function createRunModel(payload: PagePayload): RunModel {
  const { events } = payload;
  const count = events.timeUs.length;
  const timeUs = new Float64Array(count);
  const machine = new Int32Array(count);
  const cause = new Int32Array(count);
  let now = 0;
  for (let event = 0; event < count; event++) {
    now += events.timeUs[event] ?? 0;
    timeUs[event] = now;
    machine[event] = (events.machine[event] ?? 0) - 1;
    const back = events.back[event] ?? 0;
    cause[event] = back === 0 ? -1 : event - back;
  }
  const kind = (event: number): string => events.kinds[events.kind[event] ?? 0] ?? "";
  const data = (event: number): Readonly<Record<string, unknown>> => {
    const rest = events.rests[events.rest[event] ?? 0];
    const message = events.message[event] ?? 0;
    const fields =
      typeof rest === "object" && rest !== null ? (rest as Record<string, unknown>) : { data: rest };
    return message === 0 ? fields : { ...fields, message: events.messages[message - 1] };
  };
  const model = {
    payload,
    count,
    timeUs,
    machine,
    cause,
    kind,
    data,
    activity: (event: number) => events.activities[events.activity[event] ?? 0] ?? "",
    key: (event: number) => events.keyNames[(events.key[event] ?? 0) - 1] ?? null,
    operationOf: new Map(payload.operations.map((operation) => [operation.id, operation])),
  };
  const told = descriptionsOf(events);
  return {
    ...model,
    activityName: (event) => model.operationOf.get(model.activity(event))?.name ?? model.activity(event),
    steps: payload.explanation?.decisive ?? payload.explanation?.story ?? [],
    marks: [...told.keys()].filter((event) => MARKS.test(kind(event))),
    logs: payload.programs === null ? [] : [...timeUs.keys()].filter((event) => kind(event) === "journal"),
    remarks: [...timeUs.keys()].filter((event) => kind(event) === "remark" && !("action" in data(event))),
    arrows: [...arrowsOf(model), ...(payload.programs?.calls ?? []).flatMap(callArrows)].sort(
      (a, b) => a.startUs - b.startUs,
    ),
    outages: outagesOf(model),
    text: (event) =>
      shortIncarnations(told.get(event) ?? textOf(kind(event), data(event)), payload.incarnations),
  };
}

const MARKS = /^(?:process\.kill|disk\.(?:loss|rot|full|failure)|hook\.|operator\.)/;

/** Decodes the precomputed event descriptions, keyed by event index. */
function descriptionsOf({ told, words }: PagePayload["events"]): Map<number, string> {
  const texts = new Map<number, string>();
  let event = 0;
  for (const [after, place] of told) texts.set((event += after), words[place] ?? "");
  return texts;
}

type Basics = Pick<RunModel, "payload" | "count" | "timeUs" | "machine" | "cause" | "kind" | "data">;

function arrowsOf({ payload, count, timeUs, machine, cause, kind, data }: Basics): Arrow[] {
  const arrows: Arrow[] = [];
  const ended = new Set<number>();
  const timeAt = (event: number): number => timeUs[event] ?? 0;
  for (let event = 0; event < count; event++) {
    const what = kind(event);
    if (what !== "net.deliver" && what !== "net.drop") continue;
    let send = cause[event] ?? -1;
    while (send >= 0 && /^net\.(hold|corrupt)$/.test(kind(send))) send = cause[send] ?? -1;
    if (send < 0 || kind(send) !== "net.send") continue;
    ended.add(send);
    arrows.push({
      send,
      end: event,
      from: machine[send] ?? -1,
      to: machine[event] ?? -1,
      startUs: timeAt(send),
      endUs: timeAt(event),
      fate: what === "net.deliver" ? "delivered" : "lost",
    });
  }
  for (let event = 0; event < count; event++) {
    if (kind(event) !== "net.send" || ended.has(event)) continue;
    const to = payload.machines.indexOf(String(data(event)["to"]));
    const from = machine[event] ?? -1;
    arrows.push({
      send: event,
      end: event,
      from,
      to,
      startUs: timeAt(event),
      endUs: payload.endUs,
      fate: "under way",
    });
  }
  return arrows.sort((a, b) => a.send - b.send);
}

function outagesOf({ payload, count, timeUs, machine, kind }: Basics): PageAbsence[] {
  const since = new Map<number, number>();
  const outages: PageAbsence[] = [];
  for (let event = 0; event < count; event++) {
    const who = machine[event] ?? -1;
    const at = timeUs[event] ?? 0;
    if (kind(event) === "machine.crash" || kind(event) === "machine.exit") since.set(who, at);
    const start = since.get(who);
    if (kind(event) !== "machine.boot" || start === undefined) continue;
    outages.push({ machine: who, startUs: start, endUs: at });
    since.delete(who);
  }
  for (const [who, startUs] of since) outages.push({ machine: who, startUs, endUs: payload.endUs });
  return outages;
}

function textOf(kind: string, data: Readonly<Record<string, unknown>>): string {
  const { message, ...rest } = data;
  const letter = message === undefined ? "" : dataText(message);
  switch (kind) {
    case "net.send":
      return `sends to ${String(data["to"])}: ${letter}`;
    case "net.deliver":
      return `receives from ${String(data["from"])}: ${letter}`;
    case "net.drop":
      return `LOST from ${String(data["from"])} (${String(data["reason"])}): ${letter}`;
    case "net.hold":
      return `held up from ${String(data["from"])}: ${letter}`;
    case "journal": {
      const { operation: _operation, ...note } = rest;
      const { type, ...others } = note;
      return programText(note) ?? `${String(type)} ${dataText(others)}`;
    }
    default:
      return `${kind} ${dataText(rest)}${letter}`;
  }
}

/** Formats data compactly, as in `store key=k1 version=3.n1@1`. */
export function dataText(value: unknown): string {
  if (typeof value !== "object" || value === null) return scalarText(value);
  if (Array.isArray(value)) return `[${value.map(dataText).join(", ")}]`;
  return Object.entries(value)
    .filter(([, part]) => part !== null && part !== undefined)
    .map(([name, part], place) => {
      if (place === 0 && /^(type|kind)$/.test(name) && typeof part === "string") return part;
      return `${name}=${typeof part === "object" && !Array.isArray(part) ? `{${dataText(part)}}` : dataText(part)}`;
    })
    .join(" ");
}

/** Counts the values in a sorted array that are at most `limit`, by binary search. */
export function countUpTo(ascending: ArrayLike<number>, limit: number): number {
  let [low, high] = [0, ascending.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((ascending[middle] ?? Infinity) <= limit) low = middle + 1;
    else high = middle;
  }
  return low;
}
