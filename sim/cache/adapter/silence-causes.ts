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
 * Whether CPU load can have made a ping time out shortly before this time. A ping and its response each wait
 * in one machine's queue, so one of the two machines must have been busy for half of the timeout.
 */
export function wasOverloadedAt(run: RunRecord, atUs: number): boolean {
  const { plan } = run;
  if (plan.cpu === undefined) return false;
  const timeoutUs = 1000 * healthMsOf(plan);
  const busyUs = Math.max(1, Math.round(timeoutUs / 2));
  const sinceUs = Math.max(0, atUs - LINGERING_ROUNDS * timeoutUs);
  for (let fromUs = atUs - busyUs; fromUs >= sinceUs; fromUs -= Math.ceil(busyUs / 10)) {
    if (plan.cluster.machines.some((id) => run.ownTimeUs(id, fromUs, fromUs + busyUs) === 0)) return true;
  }
  return false;
}

/**
 * Whether the fault can still have effects after it ends. A clock may stay wrong, and a connection that one
 * side has lost stays open until the other side notices.
 */
function outlastsItsEnd({ kind }: Fault): boolean {
  return kindOfFault({ kind }).scope === "clock" || kind === "half-open";
}
