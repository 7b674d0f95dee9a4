/** Describes the simulated database machine that starts from the recorded copies of one server. */
import { type DatabaseKind, NEEDS } from "../../backends/needs.ts";
import { addressOf, type Peer } from "../../databases/live/peer.ts";
import { ADDRESSES } from "../../databases/registry/addresses.ts";
import { COPIES } from "../../databases/registry/copies.ts";
import { sortedBy } from "../../workloads/ranking.ts";

export interface StoreMachine {
  /** The name of the `cache-sim/node` function that declares the machine. */
  readonly call: DatabaseKind;
  readonly options: Record<string, unknown>;
  readonly port: number;
  /** The recorded addresses that `forward` must redirect to this machine, as `host:port` or a socket path. */
  readonly addresses: string[];
  readonly notes: string[];
}

export const copyExtension = ({ protocol }: Peer): string => COPIES[protocol as DatabaseKind].extension;

/**
 * Derives the machine's settings from the copies alone, whatever is installed here. @param copies the copies
 * of one server, earliest first
 */
export function storeMachineOf(
  copies: readonly { readonly peer: Peer; readonly file: string }[],
): StoreMachine {
  // Put the `postgres` database last: checks see only the first database, and programs use `postgres` only to
  // create their own.
  const ordered = sortedBy(copies, ({ peer }) => [peer.database === "postgres"]);
  const peers = ordered.map(({ peer }) => peer);
  const { protocol, database } = peers[0] as Peer & { readonly protocol: DatabaseKind };
  const files = [...new Set(ordered.map(({ file }) => file))];
  const replicaSet = peers.find((peer) => peer.replicaSet !== undefined)?.replicaSet;
  return {
    call: protocol,
    options: {
      ...(protocol === "postgres" && { server: "installed" }),
      ...((protocol === "postgres" || protocol === "redis") && { fallback: true }),
      ...(protocol === "mysql" && { database }),
      ...(replicaSet !== undefined && { replicaSet }),
      data: files.length === 1 ? files[0] : files,
    },
    port: ADDRESSES[protocol].port,
    addresses: [...new Set(peers.flatMap((peer) => [addressOf(peer), ...(peer.seeds ?? [])]))],
    notes: peers.some(({ isTls }) => isTls)
      ? [
          `${NEEDS[protocol].title} has no TLS, but the recorded program used it. TLS was removed from the URLs in the program's variables. Turn off any other TLS setting in its env`,
        ]
      : [],
  };
}
