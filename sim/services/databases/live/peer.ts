/** Identifies the servers that a recorded program connected to, and parses database URLs. */
import type { DatabaseKind } from "../../backends/needs.ts";
import { ADDRESSES, DATABASE_KINDS } from "../registry/addresses.ts";

/**
 * A server that a recorded program connected to, as plain JSON. It may hold a password, so it never goes into
 * git.
 */
export interface Peer {
  readonly protocol: DatabaseKind | "smtp" | "http" | "unknown";
  /** The host name as the program wrote it. For a Unix socket it is `localhost`, and the port is 0. */
  readonly host: string;
  readonly port: number;
  readonly path?: string;
  readonly isTls: boolean;
  /**
   * The SHA-256 fingerprint of the certificate that the program accepted, or `any` if it does not verify
   * certificates.
   */
  readonly certificate?: string;
  readonly database?: string;
  readonly user?: string;
  readonly password?: string;
  /** True if the program logged in with a password that the recorder could not determine. */
  readonly hasUnknownPassword?: boolean;
  /** MongoDB: the database in which the user is defined. */
  readonly authSource?: string;
  readonly replicaSet?: string;
  /** MongoDB: the other `host:port` addresses at which the program connected to this replica set. */
  readonly seeds?: readonly string[];
}
const LOOPBACK = /^(?:localhost|127\.0\.0\.1|::1|0\.0\.0\.0)$/i;

export const isStore = (peer: Peer): peer is Peer & { readonly protocol: DatabaseKind } =>
  Object.hasOwn(ADDRESSES, peer.protocol);

export const addressOf = ({ host, port, path }: Pick<Peer, "host" | "port" | "path">): string =>
  path ?? `${host.includes(":") ? `[${host}]` : host}:${port}`;

export const distinctPeers = (peers: readonly Peer[]): Peer[] => [
  ...new Map(peers.map((peer) => [JSON.stringify(peer), peer])).values(),
];

/** Returns a key that identifies a server. All connections with the same key go to one simulated machine. */
export const serverKey = (peer: Peer): string =>
  `${peer.protocol} ${addressOf(LOOPBACK.test(peer.host) ? { ...peer, host: "localhost" } : peer)}`;

/**
 * Returns a key that identifies a database to copy. MongoDB and Redis get one copy per user, because their
 * copies hold the login.
 */
export function storeKey(peer: Peer): string {
  const { protocol, database, user } = peer;
  const login = protocol === "mongodb" || protocol === "redis" ? user : undefined;
  return [serverKey(peer), database, login].filter((part) => part !== undefined).join(" ");
}

/** Parses a database URL as Prisma does. If it lists several hosts, the first is used. */
export function peerOfUrl(text: string): Peer | undefined {
  try {
    const url = new URL(text.replace(/^(\w+:\/\/(?:[^/]*@)?[^,/?]*),[^/?]*/, "$1"));
    const protocol = DATABASE_KINDS.find((kind) =>
      ADDRESSES[kind].schemes.includes(url.protocol.slice(0, -1)),
    );
    return protocol === undefined ? undefined : peerAt(protocol, url);
  } catch {
    return undefined;
  }
}

function peerAt(protocol: DatabaseKind, url: URL): Peer {
  const option = (name: string): string | undefined => url.searchParams.get(name) ?? undefined;
  const [user = "", password = "", name = "", host = ""] = [
    url.username,
    url.password,
    url.pathname.slice(1),
    url.hostname.replaceAll(/[[\]]/g, ""),
  ].map(decodeURIComponent);
  const port = Number(url.port) || ADDRESSES[protocol].port;
  const socket = [option("socket"), option("host"), host].find((each) => each?.startsWith("/"));
  const isTls =
    url.protocol === "rediss:" ||
    /^(?:require|verify|true)/.test(option("sslmode") ?? option("tls") ?? option("ssl") ?? "") ||
    (option("sslaccept") ?? option("sslcert")) !== undefined;
  const acceptsAny =
    option("sslaccept") === "accept_invalid_certs" ||
    option("tlsAllowInvalidCertificates") === "true" ||
    (option("sslmode") === "require" && option("sslaccept") !== "strict");
  const defaultName = protocol === "postgres" ? user : "";
  const database = protocol === "redis" ? "" : name || defaultName;
  return {
    protocol,
    ...(socket === undefined
      ? { host: host || "localhost", port }
      : {
          host: "localhost",
          port: 0,
          path: protocol === "postgres" ? `${socket}/.s.PGSQL.${port}` : socket,
        }),
    isTls,
    ...(isTls && acceptsAny && { certificate: "any" }),
    ...(database !== "" && { database }),
    ...(user !== "" && { user }),
    ...(password !== "" && { password }),
    ...(protocol === "mongodb" && {
      authSource: option("authSource") ?? (name || "admin"),
      // Prisma requires a replica set, even if the URL names none.
      replicaSet: option("replicaSet") ?? "rs0",
    }),
  };
}

/**
 * Names the environment variable that lets the recorder copy a database with a different login than the
 * program's.
 */
export const loginVariable = ({ protocol }: Peer): string => `CACHE_SIM_${protocol.toUpperCase()}_LOGIN`;
