/** Finds requests that a program had received but not responded to when it exited after SIGTERM. */
import { time } from "../../../engine/text/time-text.ts";
import { type CheckedRun, type CheckFinding, isHttp } from "./checked-run.ts";

/**
 * Older requests are ignored: they may be long polls, or the program has already waited long enough for them.
 */
const AGE_US_MAX = 1_000_000;

export function* droppedRequests({
  calls,
  observer,
  programs,
  serviceOf,
  operationOf,
}: CheckedRun): Iterable<CheckFinding> {
  for (const { machine, signalledUs, endedUs, hasHandler, stack } of observer.shutdowns) {
    if (!programs.has(machine)) continue;
    const dropped = calls.find((call) => {
      const readUs = call.receivedAt?.timeUs ?? Infinity;
      const isAwaited = call.answer === null && (call.end?.at.timeUs ?? Infinity) >= endedUs;
      return (
        call.to === machine && isHttp(call) && isAwaited && readUs <= endedUs && endedUs - readUs < AGE_US_MAX
      );
    });
    if (dropped === undefined) continue;
    const work = calls.findLast(({ from, origin }) => from === machine && origin.parent === dropped);
    yield {
      summary: `${serviceOf(machine)} drops requests on SIGTERM`,
      details: `${machine} got SIGTERM at ${time(signalledUs)}, and ${hasHandler ? `exited at ${time(endedUs)}` : "died of it"} before it had answered ${dropped.request.kind} from ${dropped.from}.`,
      advice: "On SIGTERM, call server.close(), and exit when that is done.",
      operation: operationOf(dropped),
      stack: [stack, work?.origin.stack ?? []].find(({ length }) => length > 0) ?? dropped.origin.stack,
    };
  }
}
