/** What the commands take from the machine that they run on. The simulation of the runbooks supplies its own. */
import type { Duplex } from "node:stream";
import { type Clock, createSystemClock } from "@phyxius/clock";
import type { ClusterOptions } from "../cluster/cluster-options.ts";
import { COMPUTER, type Computer } from "../storage/wal/file-system.ts";

export interface Platform {
  readonly computer: Computer;
  readonly clock: Clock;
  /** For the connections between nodes. By default, those of the machine. */
  readonly cluster?: Pick<ClusterOptions, "sockets" | "random">;
  /** Connects to a node's port for clients. By default, over TCP or TLS. */
  readonly connect?: (endpoint: { readonly host: string; readonly port: number }) => Promise<Duplex>;
}

export function systemPlatform(): Platform {
  return { computer: COMPUTER, clock: createSystemClock({ standsStill: true }) };
}
