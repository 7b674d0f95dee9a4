/** Restarts programs that have exited, with exponential backoff, as Docker and systemd do. */
import { backgroundCause } from "../kernel/cause.ts";
import { type Kernel, WORLD_LANE } from "../kernel/kernel.ts";
import type { World } from "./world.ts";

const DELAY_MS = { first: 100, last: 1600 };
/** A program that has run this long restarts with the first delay again. */
const SOUND_MS = 10_000;

export interface Supervisor {
  /** Handles a program that has exited by itself, and schedules its restart if `restarts` is true. */
  ended(machine: string, restarts: boolean): void;
}

export function createSupervisor(kernel: Kernel, world: World): Supervisor {
  const delays = new Map<string, number>();
  return {
    ended(id, restarts) {
      const machine = world.machine(id);
      const { incarnation, bootedAtUs } = machine;
      const isSound = kernel.nowUs - bootedAtUs >= SOUND_MS * 1000;
      const delayMs = isSound ? DELAY_MS.first : (delays.get(id) ?? DELAY_MS.first);
      delays.set(id, Math.min(2 * delayMs, DELAY_MS.last));
      machine.exit();
      if (!restarts) return;
      const cause = backgroundCause(`${id}@${incarnation}/restart`);
      kernel.schedule(kernel.nowUs + delayMs * 1000, cause.hash, WORLD_LANE, cause, () => {
        // Skip the restart if something else has started the machine meanwhile.
        if (machine.incarnation === incarnation) world.restart(id);
      });
    },
  };
}
