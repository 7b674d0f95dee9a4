/** What aimed faults do. */
import type { Effect } from "../../world/faults/aimed.ts";
import type { Outgoing } from "../../world/moments.ts";
import type { Simulation } from "../simulation.ts";

export interface Injection {
  readonly machine: string;
  readonly message: Outgoing | undefined;
  readonly untilUs: number;
}

/** What follows right after the event of the step, and at the end of the effect. */
interface FaultActions {
  readonly start?: () => void;
  readonly stop?: (() => void) | undefined;
}

/** @param isService false for the machines of clients and of external services, which never crash */
export function possibleEffects(isService: boolean, message: Outgoing | undefined): Effect[] {
  return [
    ...(message === undefined ? [] : (["lose", "delay", "overlap"] as const)),
    ...(message?.repeat === undefined ? [] : (["repeat"] as const)),
    ...(isService ? (["crash", "power-cut", "pause", "isolate"] as const) : []),
    ...(isService && message !== undefined ? (["stall"] as const) : []),
  ];
}

/** Called in the middle of the step, before its message leaves. */
export function inject(
  { world, clients, system }: Simulation,
  effect: Effect,
  injection: Injection,
): FaultActions {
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
