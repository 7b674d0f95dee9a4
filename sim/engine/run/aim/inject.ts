/** What a fault does to the step that it hits. Aimed faults and trials differ only in how they choose the step. */
import { backgroundCause } from "../../kernel/cause.ts";
import { WORLD_LANE } from "../../kernel/kernel.ts";
import type { AimedFault, Effect } from "../../world/faults/aimed.ts";
import type { Injection, Outgoing } from "../../world/moments.ts";
import { NEXT } from "../schedule-faults.ts";
import type { Simulation } from "../simulation.ts";

export function carryOut(simulation: Simulation, fault: AimedFault, injection: Injection): void {
  const { kernel, observed } = simulation;
  const { start, stop } = inject(simulation, fault.effect, injection);
  const cause = backgroundCause(`fault/aimed/${fault.effect}/${fault.target}`);
  const traced = { ...fault, machine: injection.machine };
  kernel.schedule(kernel.nowUs, NEXT, WORLD_LANE, cause, () => {
    kernel.trace("fault.start", null, traced);
    observed.behaviour.faultStarted(fault.kind);
    start?.();
  });
  kernel.schedule(
    ["lose", "fail", "deadlock"].includes(fault.effect) ? kernel.nowUs : injection.untilUs,
    cause.hash,
    WORLD_LANE,
    cause,
    () => {
      kernel.trace("fault.stop", null, traced);
      observed.behaviour.faultStopped(fault.kind);
      stop?.();
    },
  );
}

/** What follows right after the event of the step, and at the end of the effect. */
interface FaultActions {
  readonly start?: () => void;
  readonly stop?: (() => void) | undefined;
}

/**
 * What aimed faults do.
 * @param isService false for the machines of clients and of external services, which never crash
 */
export function possibleEffects(isService: boolean, message: Outgoing | undefined): Effect[] {
  return [
    ...(message === undefined ? [] : (["lose", "delay", "overlap"] as const)),
    ...(message?.repeat === undefined ? [] : (["repeat"] as const)),
    ...(message?.fail === undefined ? [] : (["fail", "deadlock"] as const)),
    ...(isService ? (["crash", "power-cut", "pause", "isolate", "terminate"] as const) : []),
    ...(isService && message !== undefined ? (["stall"] as const) : []),
  ];
}

/** Called in the middle of the step, before its message leaves. */
function inject({ world, clients, system }: Simulation, effect: Effect, injection: Injection): FaultActions {
  const { machine, message, untilUs } = injection;
  switch (effect) {
    case "lose":
      message?.lose();
      return {};
    case "delay":
    case "overlap":
      message?.holdUntil(untilUs);
      return effect === "delay" ? {} : { start: () => clients.hurry() };
    case "repeat":
      return { stop: message?.repeat?.() };
    case "fail":
    case "deadlock":
      message?.fail?.(effect === "fail" ? "cancel" : effect);
      return {};
    case "terminate": {
      const { incarnation } = world.machine(machine);
      return {
        start: () => world.terminate(machine),
        stop() {
          if (world.machine(machine).incarnation === incarnation)
            world.crash(machine, { keepsDisk: true, keepsKernel: true });
          world.restart(machine);
        },
      };
    }
    case "crash":
    case "power-cut":
      return {
        start: () => world.crash(machine, { keepsDisk: true, keepsKernel: effect === "crash" }),
        stop: () => world.restart(machine),
      };
    case "pause":
    case "stall": {
      if (effect === "stall") message?.holdUntil(untilUs);
      const { processor } = world.machine(machine);
      return {
        start: () => processor.impose(injection, { isPaused: true }),
        stop: () => processor.lift(injection),
      };
    }
    case "isolate": {
      const matches = (...ends: string[]): boolean =>
        ends.includes(machine) && !ends.includes(system.machines?.clients ?? "");
      return {
        start: () => world.network.impose(injection, { matches, isBlocked: true }),
        stop: () => world.network.lift(injection),
      };
    }
  }
}
