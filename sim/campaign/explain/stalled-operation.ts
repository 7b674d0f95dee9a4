import type { Operation } from "../../engine/contract/history.ts";
import type { Violation } from "../../engine/contract/invariant.ts";
import type { TraceEvent } from "../../engine/kernel/trace-sink.ts";
import { consequences } from "../../engine/trace/causality.ts";

/** Later events only repeat what the first attempts did. */
const EVENTS_MAX = 200;

/** The first operation of a counterexample in which none succeeded. */
export const stalledOperation = ({ operations }: Violation): Operation | undefined =>
  operations.some(({ result }) => result === "ok") ? undefined : operations[0];

/** The indexes of an operation's call, and of the first events that followed from it before it ended. */
export function causedByCall(events: readonly TraceEvent[], { id, returnUs }: Operation): number[] {
  const call = events.findLast(({ kind, activity }) => kind === "client.call" && activity === id);
  const caused = call === undefined ? [] : [call, ...consequences(events, call.index)];
  return caused
    .filter(({ timeUs }) => timeUs < returnUs)
    .slice(0, EVENTS_MAX)
    .map(({ index }) => index);
}
