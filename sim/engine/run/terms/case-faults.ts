/** Turns the fault of a simple case into ordinary faults, once the run knows which machine has which role. */
import type { Fault } from "../../world/faults/index.ts";
import type { SimpleCase } from "../../world/faults/simple-case.ts";
import type { Simulation } from "../simulation.ts";

/** The drift of a clock, unless the system declares its own limit. It is the largest drift in the scenario `drifting-clocks`. */
const DRIFT_PPM = 20_000;

/**
 * A wrong clock does harm when a lease must expire, so each clock fault comes with a partition. A machine whose clock is behind is
 * cut off, because it may rely on a lease for too long. If a clock is ahead, the leader is cut off, because the others may replace
 * it too early. That takes a majority, so the clocks of all followers are then ahead.
 *
 * The clock errors stay within what the plan and the policy declare, so no guarantee is waived.
 *
 * @returns the faults, of which the first makes the machine `outsider` unavailable
 */
export function faultsOfCase(
  { plan, system, kernel }: Simulation,
  { role, fault }: SimpleCase,
  members: readonly string[],
  { leader, target: machine }: Readonly<Record<"leader" | "target", string>>,
): { faults: Fault[]; outsider: string } {
  const window = { startMs: kernel.nowUs / 1000, endMs: plan.phases.healMs };
  const isAhead = fault === "clock-forward" || fault === "clock-fast";
  const outsider = isAhead ? leader : machine;
  const others = members.filter((each) => each !== outsider);
  const cut: Fault = { kind: "partition", ...window, shape: "isolate-one", left: [outsider], right: others };
  if (fault === "isolated") return { outsider, faults: [cut] };
  if (fault === "mute") return { outsider, faults: [{ ...cut, shape: "one-way" }] };
  if (fault === "deaf")
    return { outsider, faults: [{ ...cut, shape: "one-way", left: others, right: [machine] }] };
  if (fault === "pause") return { outsider, faults: [{ kind: "pause", ...window, machine }] };
  if (fault === "crash" || fault === "restart" || fault === "disk-loss")
    return { outsider, faults: [{ kind: "crash", ...window, machine, keepsDisk: fault !== "disk-loss" }] };

  const sign = isAhead ? 1 : -1;
  const { driftPpm = Infinity } = system.clockBoundsOf?.(plan) ?? {};
  const ppm = sign * Math.min(system.machines?.clockDriftPpm ?? DRIFT_PPM, driftPpm);
  const step = { kind: "clock-jump", jumpMs: sign * (plan.clockSkewMs ?? 0), isCorrected: true } as const;
  const error =
    fault === "clock-back" || fault === "clock-forward" ? step : ({ kind: "clock-drift", ppm } as const);
  const clocks = isAhead && role === "follower" ? others : [machine];
  return { outsider, faults: [cut, ...clocks.map((each) => ({ ...error, ...window, machine: each }))] };
}

/** Learns which kinds of messages are sent before the fault. Until the case ends, drops the first message of any other kind on each link. */
export function loseUnusualMessages({ system, kernel, world, observed }: Simulation, term: Fault): void {
  const { frameListener } = world.moments;
  const nameOf = system.createMessageNamer?.();
  const [usualKinds, lost] = [new Set<string>(), new Set<string>()];
  world.moments.frameListener = (from, frame, message) => {
    frameListener?.(from, frame, message);
    const to = message?.receiver?.() ?? null;
    const kind = nameOf?.(from, to, frame) ?? null;
    const actual = observed.atLeader.get(term);
    if (kind === null || message === undefined || kernel.nowUs > (actual ?? term).endMs * 1000) return;
    if (actual === undefined) usualKinds.add(kind);
    if (usualKinds.has(kind) || lost.has(`${from} ${to} ${kind}`)) return;
    lost.add(`${from} ${to} ${kind}`);
    observed.behaviour.happened(`case-lost/${kind}`);
    if (actual?.kind === "term") actual.story += `; "${kind}" from ${from} to ${to} was lost`;
    message.lose();
  };
}
