/** Finds the conditions that let an operation return when it did. */
import type { Operation } from "../../../engine/contract/history.ts";
import type { Decision, HandlerRun, SourcePlace } from "../../../engine/contract/source-trace.ts";
import { policyFrames } from "../../../engine/instrument/policy-frames.ts";
import {
  decisionKey,
  decisionText,
  handlerOf,
  placeOfDecision,
} from "../../../engine/instrument/source-lookup.ts";
import type { TraceEvent } from "../../../engine/kernel/trace-sink.ts";
import { causeChain, ownerOf } from "../../../engine/trace/causality.ts";
import type { Fact } from "./fact.ts";
import { type FailingRun, momentOf } from "./failing-run.ts";
import { lastChangeFact } from "./last-change.ts";
import type { Intervention, ProbedRun, ProbedRuns } from "./probed-runs.ts";

const HANDLERS_MAX = 2;
const TRIES_MAX = 12;

export const returnOf = (events: readonly TraceEvent[], { id }: Operation): TraceEvent | undefined =>
  events.findLast((event) => event.kind === "client.return" && ownerOf(event) === id);

/**
 * Inverts the last decisions before the operation returned, one at a time, and reports the last that holds it
 * back. If that function has called another to decide, the gate in there is reported too. For a read, the
 * last change of a variable that the innermost gate reads follows.
 */
export async function gateFacts(
  runs: ProbedRuns,
  failing: FailingRun,
  operation: Operation,
): Promise<Fact[]> {
  const { events, source, code } = failing;
  const chain = causeChain(events, returnOf(events, operation)?.index ?? -1).filter(
    ({ timeUs }) => timeUs >= operation.callUs,
  );
  const handlers = [...new Set(chain.flatMap(({ index }) => handlerOf(source, index) ?? []))].toReversed();
  const placeOf = (decision: Decision): SourcePlace => placeOfDecision(source, decision);
  // Any other condition only tells kinds of requests apart.
  const isAboutState = (decision: Decision): boolean =>
    Number.isFinite(Number(decision[3])) || code.variablesReadBy(decision).length > 0;
  let tryCount = 0;

  async function lastGate(handler: HandlerRun, decisions: readonly Decision[]) {
    const distinct = new Map(decisions.map((each) => [decisionKey(each), each]));
    for (const decision of decisions
      .toReversed()
      .filter((each) => distinct.get(decisionKey(each)) === each)) {
      if (!code.isTelling(placeOf(decision)) || !isAboutState(decision) || tryCount++ >= TRIES_MAX) continue;
      const { run, stack } = await runInverted(runs, failing, decision, handler);
      const changed = run.outcome?.record.history.find(({ id }) => id === operation.id);
      if (changed !== undefined && changed.returnUs > operation.returnUs) return { decision, stack };
    }
    return undefined;
  }

  for (const handler of handlers.slice(0, HANDLERS_MAX)) {
    const outer = await lastGate(handler, handler.decisions);
    if (outer === undefined) continue;
    const earlier = handler.decisions.slice(0, handler.decisions.lastIndexOf(outer.decision) + 1);
    const beside = earlier.filter((each) => code.isInSameFunction(placeOf(each), placeOf(outer.decision)));
    const inner = await lastGate(
      handler,
      earlier.filter((each) => beside.some((caller) => code.isCalledBy(each, caller))),
    );
    const factOf = ({ decision, stack }: typeof outer, lineCount: number): Fact => ({
      kind: "gate",
      ...momentOf(handler),
      operation: operation.kind === "get" ? "read" : "write",
      condition: decisionText(source, decision),
      lines: code.linesOf([placeOf(decision), ...stack]).slice(0, lineCount),
    });
    if (inner === undefined) return [factOf(outer, 2)];
    const change =
      operation.kind === "get" ? await lastChangeFact(runs, failing, inner.decision, momentOf(handler)) : [];
    return [factOf(outer, 1), factOf(inner, 1), ...change];
  }
  return [];
}

/** Runs the plan with a decision inverted at one moment. `stack` has the decision's line and its callers. */
export async function runInverted(
  runs: ProbedRuns,
  failing: FailingRun,
  [file, id, result]: Decision,
  { machine, timeUs }: Pick<HandlerRun, "machine" | "timeUs">,
): Promise<{ run: ProbedRun; stack: SourcePlace[] }> {
  let stack: SourcePlace[] | undefined;
  const inverts: Intervention["inverts"] = (ownFile, ownId, ownResult, _isTie, watch) => {
    const isMeant = ownId === id && ownFile === file && ownResult === result;
    if (!isMeant || watch?.timeUs !== timeUs || watch.moment.machine !== machine) return false;
    stack ??= policyFrames(runs.code);
    return true;
  };
  const run = await runs.run(failing.plan, { listener: {}, inverts }, failing.run);
  return { run, stack: stack ?? [] };
}
