/** The disk, clock and network that the commands use. The runbook simulations inject their own. */
import type { Duplex } from "node:stream";
import { type Clock, createSystemClock } from "@phyxius/clock";
import type { ClusterOptions } from "../cluster/cluster-options.ts";
import { COMPUTER, type Computer } from "../storage/wal/file-system.ts";
import { foreignFolder, withFolderOwner } from "./folder-owner.ts";

export interface Platform {
  readonly computer: Computer;
  readonly clock: Clock;
  /** The sockets and randomness for connections between nodes. Defaults to the real ones. */
  readonly cluster?: Pick<ClusterOptions, "sockets" | "random">;
  /** Connects to a node's client port. Defaults to a TCP or TLS connection. */
  readonly connect?: (endpoint: { readonly host: string; readonly port: number }) => Promise<Duplex>;
}

/** @param folder the node's folder, whose owner gets the files that are written into it */
export function systemPlatform(folder?: string): Platform {
  const foreign = foreignFolder(folder);
  const computer = foreign === null ? COMPUTER : withFolderOwner(COMPUTER, foreign);
  return { computer, clock: createSystemClock({ standsStill: true }) };
}
