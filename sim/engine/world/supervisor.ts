/** Starts programs again that have ended, as Docker and systemd do: soon at first, later and later when that does not help. */
import { backgroundCause } from "../kernel/cause.ts";
import { type Kernel, WORLD_LANE } from "../kernel/kernel.ts";
import type { Ending } from "../../services/nodejs/process/ending.ts";
import type { World } from "./world.ts";
import type { Restart } from "../../services/machine-file/service-system.ts";

const DELAY_MS = { first: 100, last: 1600 };
/** Who has lived so long begins anew. */
const SOUND_MS = 10_000;

export interface Supervisor {
  /** The program of a machine has ended by itself. */
  ended(machine: string, ending: Ending, restart: Restart): void;
}

export function createSupervisor(kernel: Kernel, world: World): Supervisor {
  const delays = new Map<string, number>();
  return {
    ended(id, { code }, restart) {
      const machine = world.machine(id);
      const { incarnation, bootedAtUs } = machine;
      const isSound = kernel.nowUs - bootedAtUs >= SOUND_MS * 1000;
      const delayMs = isSound ? DELAY_MS.first : (delays.get(id) ?? DELAY_MS.first);
      delays.set(id, Math.min(2 * delayMs, DELAY_MS.last));
      machine.exit();
      if (restart === "no" || (restart === "on-failure" && code === 0)) return;
      const cause = backgroundCause(`${id}@${incarnation}/restart`);
      kernel.schedule(kernel.nowUs + delayMs * 1000, cause.hash, WORLD_LANE, cause, () => {
        // Somebody may have been faster, or it may have crashed since.
        if (machine.incarnation === incarnation) world.restart(id);
      });
    },
  };
}
