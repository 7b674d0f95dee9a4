/**
 * Finds a program that has lost its connection to a backend, still needs it, and does not try again although
 * the backend is back.
 */
import { groupBy } from "../../../engine/kernel/collections.ts";
import { time } from "../../../engine/text/time-text.ts";
import type { LiveCall } from "../live-call.ts";
import {
  type CheckedRun,
  type CheckFinding,
  isConfirmed,
  isHttp,
  isSubscription,
  STUCK_US,
  upSinceUs,
} from "./checked-run.ts";

/** Operations may still fail for this long after the backend is reachable again. */
const RECOVERY_US = 1_000_000;
const FAILURES_MIN = 2;

export function* missingReconnects(run: CheckedRun): Iterable<CheckFinding> {
  const { record, programs, serviceOf } = run;
  if (record.endUs - run.calmUs < STUCK_US) return;
  const links = groupBy(run.calls, ({ from, to, sentAt }) =>
    programs.has(from) && sentAt.timeUs >= upSinceUs(record, from) ? `${from} ${serviceOf(to)}` : null,
  );
  for (const calls of links.values()) {
    const used = calls.findLast((call) => isConfirmed(call) && call.request.isHousekeeping !== true);
    const subscription = calls.findLast((call) => isConfirmed(call) && isSubscription(call));
    for (const call of new Set([subscription, used])) {
      const lostUs = run.lost.get(call?.connection ?? -1);
      // HTTP is skipped because its servers routinely close idle connections.
      if (call === undefined || lostUs === undefined || isHttp(call)) continue;
      const backUs = Math.max(lostUs, run.calmUs, upSinceUs(record, call.to));
      if (record.endUs - backUs < STUCK_US || mayRetryLater(run, call.from, lostUs, calls)) continue;
      const symptom =
        call === subscription ? lostSubscription(call, calls) : failingOperations(run, calls, backUs);
      if (symptom === null) continue;
      yield {
        summary: `${serviceOf(call.from)} does not ${call === subscription ? "subscribe" : "connect"} to ${serviceOf(call.to)} again`,
        details: `${call.from} lost its connection at ${time(lostUs)}, and ${call.to} was reachable from ${time(backUs)} on. ${symptom}.`,
        advice: "Connect again when a connection ends, and do not give up.",
        operation: undefined,
        stack: call.origin.stack,
      };
    }
  }
}

/**
 * Whether a timer that was started at a failure is still pending. It may be a retry backoff that outlasts the
 * run.
 */
function mayRetryLater(
  { observer }: CheckedRun,
  machine: string,
  lostUs: number,
  calls: readonly LiveCall[],
): boolean {
  const failedUs = new Set([
    lostUs,
    ...calls.filter((call) => !isConfirmed(call)).map(({ end }) => end?.at.timeUs),
  ]);
  return [...observer.timers.values()].some(
    ({ instance, timer, isInternal, createdUs }) =>
      instance.machine.id === machine && !isInternal && !timer._destroyed && failedUs.has(createdUs),
  );
}

function lostSubscription(call: LiveCall, calls: readonly LiveCall[]): string | null {
  const isCancelled = calls
    .slice(calls.indexOf(call))
    .some(
      ({ request, connection }) =>
        connection === call.connection && /^(?:[ps]?unsubscribe|unlisten|quit)\b/i.test(request.kind),
    );
  return isCancelled ? null : `It has not repeated ${call.request.kind}`;
}

/**
 * Returns a message if the operations that need this backend worked before its outage, but all fail after it.
 * Otherwise null.
 */
function failingOperations(run: CheckedRun, calls: readonly LiveCall[], backUs: number): string | null {
  const { from, sentAt } = calls.at(-1) as LiveCall;
  if (sentAt.timeUs > backUs) return null;
  const needy = new Set(
    calls.map(run.operationOf).flatMap((each) => (each?.result === "ok" ? [each.f] : [])),
  );
  const arrived = new Set(
    run.calls.filter(({ to, receivedAt }) => to === from && receivedAt !== null).map(run.operationOf),
  );
  const later = run.record.history.filter(
    (each) => needy.has(each.f) && each.callUs >= backUs + RECOVERY_US && arrived.has(each),
  );
  if (later.length < FAILURES_MIN || later.some(({ result }) => result === "ok")) return null;
  return `All ${later.length} later operations that need it failed, the last with: ${later.at(-1)?.error}`;
}
