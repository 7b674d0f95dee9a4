/** How a program ends that is told to: it stops its cache, does other things, and exits. */
import { ms } from "@phyxius/clock";
import type { Cache } from "../../../src/index.ts";
import type { MachineEnv, NetworkPort } from "../../engine/world/machines/machine-env.ts";
import { mistakeNote } from "../../engine/contract/system-note.ts";

/** Writes that a stopped cache still confirmed in this time would be lost with its memory. */
const OTHER_THINGS_MS = 200;

export interface Ending {
  /** The network of the machine, which this hears. */
  readonly network: NetworkPort;
  end(cache: Cache): Promise<void>;
}

/** @param hasConnections the program has connections, whose timers are not those of the cache */
export function createEnding(machine: MachineEnv, hasConnections: boolean): Ending {
  const { network, clock, timers } = machine;
  let isStopped = false;
  let sent = 0;

  /** The run then breaks `no-unhandled-rejection`. */
  function report(survived: string): void {
    machine.journal({ ...mistakeNote(survived), type: "ended" });
  }

  return {
    network: {
      ...network,
      send(to, frame) {
        if (isStopped) sent++;
        network.send(to, frame);
      },
    },
    async end(cache) {
      await cache.stop();
      isStopped = true;
      // Loaders of the program may need so long.
      await clock.sleep(ms(OTHER_THINGS_MS));
      const left = hasConnections ? 0 : timers.count();
      if (left > 0) report(`a cache had ${left} timers after it had been stopped`);
      if (sent > 0) report(`a cache sent ${sent} messages after it had been stopped`);
    },
  };
}
