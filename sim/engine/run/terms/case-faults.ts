/** Turns the fault of a simple case into ordinary faults, once the run knows which machine has which role. */
import type { Fault } from "../../world/faults/index.ts";
import type { SimpleCase } from "../../world/faults/simple-case.ts";
import type { Outgoing } from "../../world/moments.ts";
import type { Simulation } from "../simulation.ts";

/** The drift of a clock, unless the system declares its own limit. It is the largest drift in the scenario `drifting-clocks`. */
const DRIFT_PPM = 20_000;

export interface CaseMachines {
  readonly members: readonly string[];
  readonly leader: string;
  /** The machine in the case's role. */
  readonly target: string;
}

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
  { members, leader, target }: CaseMachines,
): { faults: Fault[]; outsider: string } {
  const window = { startMs: kernel.nowUs / 1000, endMs: plan.phases.healMs };
  const isAhead = fault === "clock-forward" || fault === "clock-fast";
  const outsider = isAhead ? leader : target;
  const others = members.filter((machine) => machine !== outsider);
  const cut: Fault = { kind: "partition", ...window, shape: "isolate-one", left: [outsider], right: others };
  const crash = (keepsDisk: boolean): Fault => ({ kind: "crash", ...window, machine: target, keepsDisk });
  const clocks = isAhead && role === "follower" ? others : [target];
  const sign = isAhead ? 1 : -1;
  const jumpMs = sign * (plan.clockSkewMs ?? 0);
  const { driftPpm = Infinity } = system.clockBoundsOf?.(plan) ?? {};
  const ppm = sign * Math.min(system.machines?.clockDriftPpm ?? DRIFT_PPM, driftPpm);
  const steps = clocks.map((machine): Fault => ({
    kind: "clock-jump",
    ...window,
    machine,
    jumpMs,
    isCorrected: true,
  }));
  const drifts = clocks.map((machine): Fault => ({ kind: "clock-drift", ...window, machine, ppm }));
  const faults: Record<SimpleCase["fault"], Fault[]> = {
    isolated: [cut],
    mute: [{ ...cut, shape: "one-way" }],
    deaf: [{ ...cut, shape: "one-way", left: others, right: [outsider] }],
    pause: [{ kind: "pause", ...window, machine: target }],
    crash: [crash(true)],
    restart: [crash(true)],
    "disk-loss": [crash(false)],
    "clock-back": [cut, ...steps],
    "clock-forward": [cut, ...steps],
    "clock-slow": [cut, ...drifts],
    "clock-fast": [cut, ...drifts],
  };
  return { faults: faults[fault], outsider };
}

/** Learns which kinds of messages a healthy cluster sends. While `losing`, it drops the first message of any other kind on each link. */
export class UnusualMessageLoss {
  mode: "off" | "learning" | "losing" = "off";
  readonly lostKinds = new Set<string>();
  private readonly usualKinds = new Set<string>();
  private readonly lostOnLinks = new Set<string>();

  /** Starts to watch the frames of nodes, or the steps of whole programs. */
  watch({ system, world: { moments } }: Simulation): void {
    const { frameListener, listener } = moments;
    const nameOf = system.createMessageNamer?.();
    if (nameOf !== undefined)
      moments.frameListener = (from, frame, message) => {
        frameListener?.(from, frame, message);
        this.sent(from, nameOf(from, message?.receiver?.() ?? null, frame), message);
      };
    else
      moments.listener = (machine, verb, name, message) => {
        listener?.(machine, verb, name, message);
        if (verb === "sends") this.sent(machine, name, message);
      };
  }

  private sent(from: string, kind: string | null, message: Outgoing | undefined): void {
    if (kind === null || message === undefined) return;
    if (this.mode === "learning") this.usualKinds.add(kind);
    if (this.mode !== "losing" || this.usualKinds.has(kind)) return;
    const kindOnLink = `${from} ${message.receiver?.()} ${kind}`;
    if (this.lostOnLinks.has(kindOnLink)) return;
    this.lostOnLinks.add(kindOnLink);
    this.lostKinds.add(kind);
    message.lose();
  }
}
