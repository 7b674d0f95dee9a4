/** Observes which servers the user's real processes connect to, without changing any traffic. */
import { syncBuiltinESMExports } from "node:module";
import net from "node:net";
import { resolve } from "node:path";
import type { TLSSocket } from "node:tls";
import { Input, type Reading } from "../../../engine/wire/input.ts";
import type { LoginWatch } from "../../databases/live/login-watch.ts";
import { addressOf, isStore, type Peer } from "../../databases/live/peer.ts";
import { lookBefore } from "../look-before.ts";
import { watchOf } from "./logins.ts";
import { watchCrypto } from "./passwords.ts";

/**
 * A plain or TLS socket. Upgrading a connection to TLS creates a new socket, whose `_parent` is the original.
 */
type Socket = net.Socket &
  Partial<Pick<TLSSocket, "encrypted" | "getPeerCertificate">> & { readonly _parent?: Socket | null };

interface Watched {
  readonly address: Pick<Peer, "host" | "port" | "path">;
  readonly client: Input;
  server: Input | null;
  /** The socket that most recently carried bytes. It changes after a TLS upgrade. */
  socket: Socket;
  reading?: Reading;
}

/** If this many bytes pile up unparsed, we misidentified the protocol, and stop watching the connection. */
const UNREAD_BYTES_MAX = 2 ** 26;

/**
 * Receives a database connection's traffic after login, before it leaves the process or reaches the driver.
 * It may block.
 */
export type SeeTraffic = (
  socket: net.Socket,
  peer: Peer,
  side: "client" | "server",
  bytes: () => Buffer,
) => void;

/**
 * Calls `note` once for each distinct server. For a database, this happens after the login and before the
 * first statement leaves the process. `note` may block.
 */
export function watchConnections(note: (peer: Peer) => void, seeTraffic?: SeeTraffic): void {
  const stores = new WeakMap<Socket, Peer>();
  const connections = new WeakMap<Socket, Watched>();
  const tapped = new WeakSet<Socket>();
  const candidates = watchCrypto();
  const noted = new Map<string, Peer>();
  const passwords = new Map<string, string | undefined>();
  /** The MongoDB replica set name of each server address. */
  const replicaSets = new Map<string, string>();

  function watchFor(watched: Watched): LoginWatch {
    const { address, client, server } = watched;
    const name = addressOf(address);
    return {
      client,
      server: server as Input,
      candidates,
      learn(user, search) {
        const key = `${name} ${user}`;
        if (!passwords.has(key)) passwords.set(key, search());
        const password = passwords.get(key);
        return password === undefined ? { hasUnknownPassword: true } : { password };
      },
      found(login) {
        const { socket } = watched;
        const isTls = socket.encrypted === true;
        const key = JSON.stringify([name, isTls, login]);
        const known = noted.get(key);
        if (known !== undefined) return void (isStore(known) && stores.set(socket, known));
        const certificate = socket.getPeerCertificate?.()?.fingerprint256;
        const replicaSet = replicaSets.get(name);
        const seeds = [...replicaSets].flatMap(([other, its]) =>
          its === replicaSet && other !== name ? [other] : [],
        );
        const peer = {
          ...address,
          isTls,
          ...login,
          ...(certificate !== undefined && { certificate }),
          ...(replicaSet !== undefined && { replicaSet, seeds }),
        };
        noted.set(key, peer);
        if (isStore(peer)) stores.set(socket, peer);
        note(peer);
      },
      foundReplicaSet: (replicaSet) => void replicaSets.set(name, replicaSet),
      ignoreServer: () => void (watched.server = null),
    };
  }

  const see =
    (side: "client" | "server") =>
    (socket: Socket, [chunk, encoding]: unknown[]) => {
      if (!(typeof chunk === "string" || chunk instanceof Uint8Array) || chunk.length === 0) return;
      // Copy the bytes, since drivers reuse their buffers.
      const copy = (): Buffer => copyOf(chunk, encoding);
      const wasLoggedIn = stores.has(socket);
      decode(socket, side, copy);
      const peer = stores.get(socket);
      if (peer !== undefined && (wasLoggedIn || side === "client")) seeTraffic?.(socket, peer, side, copy);
    };

  function decode(socket: Socket, side: "client" | "server", copy: () => Buffer): void {
    const owner = connections.has(socket) ? socket : (socket._parent ?? socket);
    const watched = connections.get(owner);
    const input = watched?.[side];
    if (watched === undefined || !input) return;
    const bytes = copy();
    input.add(bytes);
    if (watched.socket !== socket) seeOwnReads((watched.socket = socket));
    let isOver = true;
    try {
      watched.reading ??= watchOf(bytes, side === "client")(watchFor(watched));
      isOver = watched.reading.next().done === true || input.length > UNREAD_BYTES_MAX;
    } finally {
      if (isOver) connections.delete(owner);
    }
  }

  /** Hooks the read callback of a socket with the `onread` option, whose bytes bypass `push`. */
  function seeOwnReads(socket: Socket): void {
    if (tapped.has(socket)) return;
    tapped.add(socket);
    const name = Object.getOwnPropertySymbols(socket).find(({ description }) => description === "kBufferCb");
    if (name !== undefined)
      lookBefore(socket, name, (_, [count, buffer]) =>
        see("server")(socket, [(buffer as Uint8Array).subarray(0, count as number)]),
      );
  }

  lookBefore(net.Socket.prototype, "connect", (socket: Socket, args) => {
    stores.delete(socket);
    connections.set(socket, { address: addressIn(args), client: new Input(), server: new Input(), socket });
    seeOwnReads(socket);
  });
  lookBefore(net.Socket.prototype, "write", see("client"));
  lookBefore(net.Socket.prototype, "push", see("server"));
  syncBuiltinESMExports();
}

function copyOf(chunk: string | Uint8Array, encoding: unknown): Buffer {
  if (typeof chunk !== "string") return Buffer.from(chunk);
  return Buffer.from(chunk, typeof encoding === "string" ? (encoding as BufferEncoding) : "utf8");
}

/** @param args the arguments of `Socket.connect`, which `net.connect` passes as a single array */
function addressIn(args: readonly unknown[]): Watched["address"] {
  const [first, second] = args.flat();
  const isPath = typeof first === "string" && Number.isNaN(Number(first));
  const positional = isPath ? { path: first } : { port: first, host: second };
  const { host, port, path } = (typeof first === "object" ? first : positional) as Record<string, unknown>;
  if (typeof path === "string" && path !== "") return { host: "localhost", port: 0, path: resolve(path) };
  return { host: typeof host === "string" && host !== "" ? host : "localhost", port: Number(port) };
}
