/** Describes the simulated database machine that starts from the recorded copies of one server. */
import { NEEDS } from "../../backends/needs.ts";
import { addressOf, type Peer, STORE_PORTS, type StoreProtocol } from "../../databases/live/peer.ts";

export interface StoreMachine {
  /** The name of the `cache-sim/node` function that declares the machine. */
  readonly call: StoreProtocol;
  readonly options: Record<string, unknown>;
  readonly port: number;
  /** The recorded addresses that `forward` must redirect to this machine, as `host:port` or a socket path. */
  readonly addresses: string[];
  readonly notes: string[];
}

const EXTENSIONS = { postgres: ".sql", mysql: ".sql", mongodb: ".mongodb", redis: ".redis" };

export const copyExtension = ({ protocol }: Peer): string => EXTENSIONS[protocol as StoreProtocol];

/**
 * Derives the machine's settings from the copies alone, whatever is installed here. @param copies the copies of one server,
 * earliest first
 */
export function storeMachineOf(
  copies: readonly { readonly peer: Peer; readonly file: string }[],
): StoreMachine {
  // Put the `postgres` database last: checks see only the first database, and programs use `postgres` only to create their own.
  const ordered = copies.toSorted(
    (one, other) => Number(one.peer.database === "postgres") - Number(other.peer.database === "postgres"),
  );
  const peers = ordered.map(({ peer }) => peer);
  const { protocol, database } = peers[0] as Peer & { readonly protocol: StoreProtocol };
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
    port: STORE_PORTS[protocol],
    addresses: [...new Set(peers.flatMap((peer) => [addressOf(peer), ...(peer.seeds ?? [])]))],
    notes: peers.some(({ isTls }) => isTls)
      ? [
          `${NEEDS[protocol].title} has no TLS, but the recorded program used it. TLS was removed from the URLs in the program's variables. Turn off any other TLS setting in its env`,
        ]
      : [],
  };
}
