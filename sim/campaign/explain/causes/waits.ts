/** For a stall, finds where the retries of an operation end, and where the background work does. */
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
import { noteAt } from "../step-source.ts";
import { causedByCall, stalledOperation } from "../stalled-operation.ts";
import type { Fact, WaitFact } from "./fact.ts";
import { type FailingRun, momentOf } from "./failing-run.ts";
import { lastChangeFact } from "./last-change.ts";
import type { ProbedRuns } from "./probed-runs.ts";

/** Work counts as repeated if it ran this often while the operation waited. */
const REPEATS_MIN = 3;
const KINDS_MAX = 2;

export async function waitFacts(runs: ProbedRuns, failing: FailingRun): Promise<Fact[]> {
  const stalled = stalledOperation(failing.violation);
  if (stalled === undefined) return [];
  const stall = new Stall(failing, stalled);
  const ends = stall.endsOfOperation();
  const facts: Fact[] = [];
  for (const handler of ends) {
    const { place, decision } = stall.lastPointOf(handler);
    const fact = place && stall.factOf(handler, place, decision, true);
    // A line that the retries do not reach is not where the operation waits.
    if (fact === undefined || fact.count < REPEATS_MIN) continue;
    facts.push(fact);
    if (decision === undefined || handler !== ends.at(-1)) continue;
    const inner = handler.decisions.findLast((each) => failing.code.isCalledBy(each, decision));
    facts.push(...(await lastChangeFact(runs, failing, inner ?? decision, momentOf(handler))));
  }
  const background = ends.length > 0 ? stall.endOfBackgroundWork() : undefined;
  const { place, decision } = background === undefined ? {} : stall.lastPointOf(background);
  const other = background && place && stall.factOf(background, place, decision, false);
  return other !== undefined && other.count >= REPEATS_MIN ? [...facts, other] : facts;
}

class Stall {
  private readonly failing: FailingRun;
  private readonly operation: Operation;
  /** The handler runs while the operation waited. */
  private readonly during: readonly HandlerRun[];

  constructor(failing: FailingRun, operation: Operation) {
    this.failing = failing;
    this.operation = operation;
    this.during = failing.source.handlers.filter(
      ({ timeUs }) => operation.callUs <= timeUs && timeUs <= operation.returnUs,
    );
  }

  /**
   * The handler runs in which the operation got furthest: one for each of the last two kinds of messages with
   * its key, or else the call. Messages without the key belong to background work that the call only started.
   */
  endsOfOperation(): HandlerRun[] {
    const { events, source } = this.failing;
    const [call, ...later] = new Set(
      causedByCall(events, this.operation).flatMap((index) => handlerOf(source, index) ?? []),
    );
    const received = later.filter(
      (each) => this.messageOf(each.firstEvent) !== undefined && this.hasKey(each),
    );
    const busiest = [...groupBy(received, ({ firstEvent }) => this.messageOf(firstEvent)).values()].flatMap(
      (all) => all.sort((a, b) => b.lines.length - a.lines.length).slice(0, 1),
    );
    return busiest.length > 0 || call === undefined ? busiest.slice(-KINDS_MAX) : [call];
  }

  /**
   * The rarest message that leads to nothing, in an exchange that starts over with new numbers each time, as
   * a failing election does. Idle heartbeats repeat the same numbers.
   */
  endOfBackgroundWork(): HandlerRun | undefined {
    const received = this.during.filter(
      (each) => each.eventCount > 0 && this.messageOf(each.firstEvent) !== undefined && !this.hasKey(each),
    );
    const [rarest] = [...groupBy(received, ({ firstEvent }) => this.messageOf(firstEvent))]
      .filter(([, all]) => all.length >= REPEATS_MIN && all.every((each) => this.isDeadEnd(each)))
      .filter(([, all]) => new Set(all.map(({ decisions }) => decisions.join())).size > all.length / 3)
      .sort(([, a], [, b]) => a.length - b.length);
    return rarest?.[1].toSorted((a, b) => a.lines.length - b.lines.length).at(-1);
  }

  /**
   * The last line of a handler run outside the function that dispatches messages, and that line's decision.
   */
  lastPointOf({ lastLine, lines, decisions }: HandlerRun): {
    place?: SourcePlace | undefined;
    decision?: Decision | undefined;
  } {
    const { code, source } = this.failing;
    const isOwn = (place: SourcePlace | undefined): boolean =>
      place !== undefined && !code.isInDispatcher(place);
    const last = decisions.findLast((each) => isOwn(placeOfDecision(source, each))) ?? decisions.at(-1);
    const decidedAt = last && placeOfDecision(source, last);
    const lastTelling = lines.findLast((each) => code.isTelling(each));
    const orderOf = (each: SourcePlace | undefined): number =>
      lines.findIndex((line) => line.join() === each?.join());
    // The lines of a function that a condition calls come after the condition's own line.
    const lastName = (lastLine && functionOf(source, lastLine)?.[2]) ?? "";
    const isInCall = decisions.some(
      (each) =>
        (code.namesReadBy(each).has(lastName) && !code.isInDispatcher(lastLine ?? [0, 0])) ||
        (last !== undefined && code.isCalledBy(each, last)),
    );
    const endsWithDecision = isInCall || orderOf(decidedAt) >= orderOf(lastTelling);
    const place =
      [
        isInCall ? decidedAt : lastLine,
        endsWithDecision ? decidedAt : lastTelling,
        ...lines.toReversed(),
      ].find(isOwn) ?? decidedAt;
    return { place, decision: place?.join() === decidedAt?.join() ? last : undefined };
  }

  factOf(
    handler: HandlerRun,
    place: SourcePlace,
    decision: Decision | undefined,
    isOfOperation: boolean,
  ): WaitFact {
    const { source } = this.failing;
    const reaches = ({ lines }: HandlerRun): boolean => lines.some((each) => each.join() === place.join());
    return {
      kind: "wait",
      ...momentOf(handler),
      isOfOperation,
      count: this.during.filter((each) => each.machine === handler.machine && reaches(each)).length,
      message: this.messageOf(handler.firstEvent),
      condition: decision && decisionText(source, decision),
      lines: [noteAt(source, place)],
    };
  }

  private isDeadEnd({ firstEvent, eventCount }: HandlerRun): boolean {
    const own = this.failing.events.slice(firstEvent, firstEvent + eventCount);
    return !own.some(({ kind }) => kind === "net.send" || kind === "disk.append" || kind === "client.return");
  }

  private hasKey({ firstEvent }: HandlerRun): boolean {
    return valueAt(this.failing.events[firstEvent]?.data, ["message", "key"]) === this.operation.key;
  }

  private messageOf(event: number): string | undefined {
    const { kind, data } = this.failing.events[event] ?? {};
    const name = valueAt(data, ["message", "kind"]) ?? valueAt(data, ["message", "type"]);
    return kind === "net.deliver" && typeof name === "string" ? name : undefined;
  }
}
