/**
 * Divides the process's file descriptors, so that clients cannot take those that the write-ahead log, the
 * peers and the probes need.
 */
import { readFileSync } from "node:fs";
import { PENDING_PEERS_MAX } from "../cluster/cluster-options.ts";
import { CLIENTS_MAX, REJECTED_MAX } from "../server/server.ts";
import { PROBES_MAX } from "./health.ts";
import type { Log } from "./log.ts";
import { isAlone } from "./node-options.ts";
import type { Settings } from "./settings.ts";

/**
 * The file descriptors reserved for the node's own use. Node.js takes about 20, and the rest are for the
 * write-ahead log, its compaction, DNS lookups and metrics.
 */
const OWN_MAX = 48;
/**
 * The file descriptors reserved for peer connections. This suffices for 32 peers, because two nodes that
 * connect to each other simultaneously have two connections for a moment.
 */
const PEER_LINKS_MAX = 64;
/** A node with a very low limit still serves a few clients. */
const CLIENTS_MIN = 8;

/** Returns `Infinity` if the limit is unknown. Node.js has already raised the soft limit as far as it can. */
export function readDescriptorLimit({ platform, report }: NodeJS.Process): number {
  try {
    if (platform === "linux") {
      return Number(
        /^Max open files +(\d+)/m.exec(readFileSync("/proc/self/limits", "utf8"))?.[1] ?? Infinity,
      );
    }
    const { userLimits } = report.getReport() as { userLimits?: { open_files?: { soft: number | string } } };
    return Number(userLimits?.open_files?.soft) || Infinity;
  } catch {
    return Infinity;
  }
}

/**
 * Returns how many clients the node accepts, and warns if the descriptor limit allows fewer than the
 * settings.
 */
export function clientsMaxOf(settings: Settings, descriptorsMax: number, log: Log): number {
  const { maxClients = CLIENTS_MAX, members = [], expect = 0 } = settings;
  const linksMax = Math.max(PEER_LINKS_MAX, 2 * members.length, 2 * expect);
  const reserved =
    OWN_MAX + PROBES_MAX + REJECTED_MAX + (isAlone(settings) ? 0 : PENDING_PEERS_MAX + linksMax);
  const clientsMax = Math.min(maxClients, Math.max(CLIENTS_MIN, descriptorsMax - reserved));
  if (descriptorsMax < maxClients + reserved) {
    log(
      "warn",
      `the process may open only ${descriptorsMax} files, so the node accepts ${clientsMax} clients: for ${maxClients}, raise the limit (ulimit -n, LimitNOFILE) to ${maxClients + reserved}`,
    );
  }
  return clientsMax;
}
