/** For a stall, finds the lines at which the nodes finish handling the waiting operation. */
import type { Operation } from "../../../engine/contract/history.ts";
import type { Decision, HandlerRun, SourcePlace } from "../../../engine/contract/source-trace.ts";
import {
  decisionText,
  functionOf,
  handlerOf,
  placeOfDecision,
} from "../../../engine/instrument/source-lookup.ts";
import { groupBy } from "../../../engine/kernel/collections.ts";
import { valueAt } from "../../../engine/plan/load/load-issues.ts";
import { causedByCall, stalledOperation } from "../stalled-operation.ts";
import { noteAt } from "../step-source.ts";
import type { Fact } from "./fact.ts";
import { type FailingRun, momentOf } from "./failing-run.ts";
import { lastChangeFact } from "./last-change.ts";
import type { ProbedRuns } from "./probed-runs.ts";

/** A line that the retries do not reach this often is not where the operation waits. */
const REPEATS_MIN = 3;
const KINDS_MAX = 2;

export async function waitFacts(runs: ProbedRuns, failing: FailingRun): Promise<Fact[]> {
  const { source, code } = failing;
  const stalled = stalledOperation(failing.violation);
  if (stalled === undefined) return [];
  const during = source.handlers.filter(
    ({ timeUs }) => stalled.callUs <= timeUs && timeUs <= stalled.returnUs,
  );
  const ends = lastHandlers(failing, stalled);
  const facts: Fact[] = [];
  for (const handler of ends) {
    const { place, decision } = lastPointOf(failing, handler);
    const reaches = ({ machine, lines }: HandlerRun): boolean =>
      machine === handler.machine && lines.some((each) => isSameLine(each, place));
    const count = during.filter(reaches).length;
    if (place === undefined || count < REPEATS_MIN) continue;
    const moment = momentOf(handler);
    const condition = decision && decisionText(source, decision);
    facts.push({
      kind: "wait",
      ...moment,
      count,
      message: messageOf(failing, handler),
      condition,
      lines: [noteAt(source, place)],
    });
    if (decision === undefined || handler !== ends.at(-1)) continue;
    const inner = handler.decisions.findLast((each) => code.isCalledBy(each, decision));
    facts.push(...(await lastChangeFact(runs, failing, inner ?? decision, moment)));
  }
  return facts;
}

const isSameLine = (a: SourcePlace | undefined, b: SourcePlace | undefined): boolean =>
  a?.join() === b?.join();

/**
 * The handler runs in which the operation got furthest: one for each of the last two kinds of messages with
 * its key, or else the call. Messages without the key belong to background work that the call only started.
 */
function lastHandlers(failing: FailingRun, operation: Operation): HandlerRun[] {
  const { events, source } = failing;
  const [call, ...later] = new Set(
    causedByCall(events, operation).flatMap((index) => handlerOf(source, index) ?? []),
  );
  const hasKey = ({ firstEvent }: HandlerRun): boolean =>
    valueAt(events[firstEvent]?.data, ["message", "key"]) === operation.key;
  const received = later.filter((each) => messageOf(failing, each) !== undefined && hasKey(each));
  const busiest = [...groupBy(received, (each) => messageOf(failing, each)).values()].flatMap((all) =>
    all.sort((a, b) => b.lines.length - a.lines.length).slice(0, 1),
  );
  return busiest.length > 0 || call === undefined ? busiest.slice(-KINDS_MAX) : [call];
}

/**
 * The last line of a handler run outside the function that dispatches its input, and that line's decision.
 */
function lastPointOf(
  { code, source }: FailingRun,
  { lastLine, lines, decisions }: HandlerRun,
): { place: SourcePlace | undefined; decision: Decision | undefined } {
  const isOwn = (place: SourcePlace | undefined): boolean =>
    place !== undefined && !code.isInDispatcher(place);
  const last = decisions.findLast((each) => isOwn(placeOfDecision(source, each)));
  const decidedAt = last && placeOfDecision(source, last);
  const lastTelling = lines.findLast((each) => code.isTelling(each));
  const orderOf = (place: SourcePlace | undefined): number =>
    lines.findIndex((each) => isSameLine(each, place));
  // The lines of a function that a condition calls come after the condition's own line.
  const lastName = (lastLine && isOwn(lastLine) && functionOf(source, lastLine)?.[2]) || "";
  const isInCall = decisions.some(
    (each) => code.namesReadBy(each).has(lastName) || (last !== undefined && code.isCalledBy(each, last)),
  );
  const candidates = isInCall
    ? [decidedAt]
    : [lastLine, orderOf(decidedAt) >= orderOf(lastTelling) ? decidedAt : lastTelling];
  const place = [...candidates, ...lines.toReversed()].find(isOwn);
  return { place, decision: isSameLine(place, decidedAt) ? last : undefined };
}

function messageOf({ events }: FailingRun, { firstEvent }: HandlerRun): string | undefined {
  const { kind, data } = events[firstEvent] ?? {};
  const name = valueAt(data, ["message", "kind"]) ?? valueAt(data, ["message", "type"]);
  return kind === "net.deliver" && typeof name === "string" ? name : undefined;
}
