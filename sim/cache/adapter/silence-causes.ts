/**
 * Determines when nodes may legitimately miss each other's pings. This is derived only from the plan and the
 * network, so that a node's wrong suspicion of a peer cannot excuse a failure.
 */
import { DEFAULT_TIMING } from "../../../src/index.ts";
import type { RunRecord } from "../../engine/contract/invariant.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import { firstFaultUs } from "../../engine/run/first-fault.ts";
import { kindOfFault, type Fault } from "../../engine/world/faults/index.ts";

/** For how many rounds of health checks a suspicion may outlast its cause. */
const LINGERING_ROUNDS = 4;

/** The time between two pings, which is also their timeout. */
export function healthMsOf({ timing }: Pick<Plan, "timing">): number {
  return timing?.["healthMs"] ?? DEFAULT_TIMING.healthMs;
}

/** Whether the plan could make a node suspect that a peer is down at this time of the run. */
export function maySuspectAt(plan: Plan, nowMs: number): boolean {
  const { faults, changes, cpu } = plan;
  const mayBeTooSlow =
    firstFaultUs({ ...plan, faults: [] }) === 0 ||
    cpu !== undefined ||
    healthMsOf(plan) < DEFAULT_TIMING.healthMs;
  // A membership change also justifies suspicion, because a machine that leaves the cluster is stopped.
  if (mayBeTooSlow || changes !== undefined) return true;
  const sinceMs = nowMs - LINGERING_ROUNDS * healthMsOf(plan);
  return faults.some(
    (fault) =>
      kindOfFault(fault).scope !== "origin" &&
      fault.startMs <= nowMs &&
      (outlastsItsEnd(fault) || fault.endMs >= sinceMs),
  );
}

/** Like `maySuspectAt` for a finished run, which also shows whether a message was slow without any fault. */
export function mayHaveSuspectedAt({ plan, longJourneys }: RunRecord, atUs: number): boolean {
  const sinceUs = atUs - 1000 * LINGERING_ROUNDS * healthMsOf(plan);
  return (
    maySuspectAt(plan, atUs / 1000) ||
    longJourneys.some(({ fromUs, untilUs }) => fromUs <= atUs && untilUs >= sinceUs)
  );
}

/**
 * Whether the fault can still have effects after it ends. A clock may stay wrong, and a connection that one
 * side has lost stays open until the other side notices.
 */
function outlastsItsEnd({ kind }: Fault): boolean {
  return kindOfFault({ kind }).scope === "clock" || kind === "half-open";
}
