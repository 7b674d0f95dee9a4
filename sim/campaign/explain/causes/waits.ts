/** For a stall, finds where the retries of an operation end, and where the background work does. */
import type { Operation } from "../../../engine/contract/history.ts";
import type { Decision, HandlerRun, SourcePlace } from "../../../engine/contract/source-trace.ts";
import { decisionText, handlerOf, placeOfDecision } from "../../../engine/instrument/source-lookup.ts";
import { groupBy } from "../../../engine/kernel/collections.ts";
import { valueAt } from "../../../engine/plan/load/load-issues.ts";
import { causeChain } from "../../../engine/trace/causality.ts";
import { noteAt } from "../step-source.ts";
import { causedByCall, stalledOperation } from "../stalled-operation.ts";
import type { Fact, WaitFact } from "./fact.ts";
import { type FailingRun, momentOf } from "./failing-run.ts";
import { lastChangeFact } from "./last-change.ts";
import type { ProbedRuns } from "./probed-runs.ts";

/** Work counts as repeated if it ran this often while the operation waited. */
const REPEATS_MIN = 3;

export async function waitFacts(runs: ProbedRuns, failing: FailingRun): Promise<Fact[]> {
  const stalled = stalledOperation(failing.violation);
  if (stalled === undefined) return [];
  const stall = new Stall(failing, stalled);
  const own = stall.endOfOperation();
  if (own === undefined) return [];
  // An operation whose messages arrive shows by itself how far the protocol gets.
  const other = stall.messageOf(own.firstEvent) === undefined ? stall.endOfBackgroundWork() : undefined;
  const facts: Fact[] = [];
  for (const handler of [own, other].filter((each) => each !== undefined)) {
    const { place, decision } = stall.lastPointOf(handler);
    if (place === undefined) continue;
    facts.push(stall.factOf(handler, place, decision, handler === own));
    if (decision === undefined || handler !== own) continue;
    const inner = handler.decisions.findLast((each) => failing.code.isCalledBy(each, decision));
    facts.push(...(await lastChangeFact(runs, failing, inner ?? decision, momentOf(handler))));
  }
  return facts;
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

  /** Of the handler runs that the call led to and that led to nothing, the one that got furthest. */
  endOfOperation(): HandlerRun | undefined {
    const { events, source } = this.failing;
    const handlers = new Set(
      causedByCall(events, this.operation).flatMap((index) => handlerOf(source, index) ?? []),
    );
    const ends = [...handlers].filter((handler) => this.isDeadEnd(handler));
    const hopCount = ({ firstEvent }: HandlerRun): number =>
      new Set(causeChain(events, firstEvent).map((each) => this.messageOf(each.index))).size;
    return ends.sort((a, b) => hopCount(b) - hopCount(a) || b.lines.length - a.lines.length)[0];
  }

  /**
   * The rarest message that leads to nothing, in an exchange that starts over with new numbers each time, as
   * a failing election does. Idle heartbeats repeat the same numbers.
   */
  endOfBackgroundWork(): HandlerRun | undefined {
    const received = this.during.filter(
      (each) => each.eventCount > 0 && this.messageOf(each.firstEvent) !== undefined,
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
    const isCallOfDecision =
      last !== undefined &&
      last === decisions.at(-1) &&
      decisions.some((each) => code.isCalledBy(each, last));
    const place =
      [isCallOfDecision ? decidedAt : lastLine, decidedAt, ...lines.toReversed()].find(isOwn) ?? decidedAt;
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

  messageOf(event: number): string | undefined {
    const { kind, data } = this.failing.events[event] ?? {};
    const name = valueAt(data, ["message", "kind"]) ?? valueAt(data, ["message", "type"]);
    return kind === "net.deliver" && typeof name === "string" ? name : undefined;
  }
}
