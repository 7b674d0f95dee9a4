import { IN_FLIGHT } from "../../../src/base/in-flight.ts";
import { DEFAULT_TIMING } from "../../../src/index.ts";
import { compareByTime } from "../../engine/check/certificate.ts";
import { counted, placed, quoted } from "../../engine/check/wording.ts";
import type { Operation, OperationKind } from "../../engine/contract/history.ts";
import type { RunRecord } from "../../engine/contract/invariant.ts";
import { time } from "../../engine/text/time-text.ts";
import { defineInvariant, firstFew } from "../../engine/check/counterexample.ts";

/** A load need not wait for replicas: it has its source. */
const KINDS: ReadonlySet<OperationKind> = new Set(["get", "set", "delete", "touch", "compareAndSet"]);

/** The deadline is given in whole milliseconds, and clocks are read in parts of them. */
const ROUNDED_US = 2000;

/**
 * Replicas that do not answer are asked again until the deadline, since they may come back before. So an operation that fails for
 * want of answers has used all of its time, by the clock of its machine, or a quarter of the grace period.
 *
 * Whoever has no room says so at once.
 */
export const noEarlyFailures = defineInvariant({
  name: "no-early-failures",
  isUnconditional: true,
  isPrefixClosed: true,
  looksInside: true,
  summary: "An operation that lacks responses retries until its deadline.",
  check(run) {
    const { plan, history, roundTrips } = run;
    // A policy that does not say how long it needs does not say how long it waits either.
    if (roundTrips === undefined || plan.protocol !== undefined || mayBeFull(plan)) return [];
    const early = history
      .filter((operation) => isGivenUpEarly(operation, run) && !wasAskedToEnd(operation, run))
      .sort(compareByTime);
    const [first] = early;
    if (first === undefined) return [];
    const summary =
      `${counted(early.length, "operation")} ended for want of answers before the deadline; the first was ` +
      `${placed(first)} of ${quoted(first.key)}, which had time until ${time(first.deadlineUs)}`;
    return [{ summary, ...firstFew(early) }];
  },
});

function isGivenUpEarly(
  { kind, error, machine, callUs, returnUs, deadlineUs }: Operation,
  { ownTimeUs, clockTimeUs = ownTimeUs, plan }: RunRecord,
): boolean {
  if (error !== "unavailable" || !KINDS.has(kind)) return false;
  const triesForMs = (plan.timing?.["graceMs"] ?? DEFAULT_TIMING.graceMs) * IN_FLIGHT.operation;
  const grantedUs = Math.min(deadlineUs - callUs, 1000 * triesForMs);
  return clockTimeUs(machine, callUs, returnUs) < grantedUs - ROUNDED_US;
}

/** Whether the machine was asked to end: its cache then ends what is under way, and the program follows soon. */
function wasAskedToEnd({ machine, returnUs }: Operation, { plan, crashedAtUs }: RunRecord): boolean {
  const graceMs = plan.faults.map((fault) => (fault.kind === "rolling-restart" ? (fault.graceMs ?? 0) : 0));
  const graceUs = 1000 * Math.max(0, ...graceMs);
  return [...crashedAtUs].some(
    ([incarnation, atUs]) =>
      incarnation.startsWith(`${machine}@`) && atUs >= returnUs && atUs <= returnUs + graceUs,
  );
}

function mayBeFull({ thresholds = {}, faults }: RunRecord["plan"]): boolean {
  const isLimited = ["recordsMax", "bytesMax"].some((limit) => thresholds[limit] !== undefined);
  return isLimited || faults.some(({ kind }) => kind === "full-disk");
}
