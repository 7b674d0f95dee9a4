/** Simulates a graceful shutdown: the program stops its cache, does other cleanup, and exits. */
import { ms } from "@phyxius/clock";
import type { Cache } from "../../../src/index.ts";
import type { MachineEnv, NetworkPort } from "../../engine/world/machines/machine-env.ts";
import { mistakeNote } from "../../engine/contract/system-note.ts";
import { tapSent } from "./tapped-network.ts";

/**
 * How long the program runs after stopping its cache. A write that the cache acknowledged in this time would
 * be lost.
 */
const OTHER_THINGS_MS = 200;

export interface Ending {
  /** The machine's network, wrapped to count messages sent after the cache has stopped. */
  readonly network: NetworkPort;
  end(cache: Cache): Promise<void>;
}

/**
 * @param hasConnections whether the program has its own connections, whose timers would be mistaken for the
 * cache's
 */
export function createEnding(machine: MachineEnv, hasConnections: boolean): Ending {
  const { network, clock, timers } = machine;
  let isStopped = false;
  let sent = 0;

  /** Records a bug, which makes the run violate `no-unhandled-rejection`. */
  function report(survived: string): void {
    machine.journal({ ...mistakeNote(survived), type: "ended" });
  }

  return {
    network: tapSent(network, () => {
      if (isStopped) sent++;
    }),
    async end(cache) {
      await cache.stop();
      isStopped = true;
      // Give the program's running loaders time to finish.
      await clock.sleep(ms(OTHER_THINGS_MS));
      const left = hasConnections ? 0 : timers.count();
      if (left > 0) report(`a cache had ${left} timers after it had been stopped`);
      if (sent > 0) report(`a cache sent ${sent} messages after it had been stopped`);
    },
  };
}
