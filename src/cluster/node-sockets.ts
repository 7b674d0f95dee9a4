/** Connections of the operating system: TCP, or TLS over it. */
import { lookup } from "node:dns/promises";
import {
  connect as connectPlain,
  createServer as createPlainServer,
  isIP,
  type Server,
  type Socket,
} from "node:net";
import {
  checkServerIdentity,
  connect as connectSecure,
  createServer as createSecureServer,
  type PeerCertificate,
} from "node:tls";
import { createSystemClock } from "@phyxius/clock";
import { nameOfEndpoint } from "./endpoints.ts";
import { createHandshakeReport, type HandshakeReport } from "./handshake-failures.ts";
import { PendingSockets } from "./pending-sockets.ts";
import { problemOf } from "./socket-problems.ts";
import { connectThrough, limitWait } from "./through-proxy.ts";
import type { Connection, ConnectionHandlers, Endpoint, SocketError, Sockets } from "./sockets.ts";

/** A machine's part in TLS, as text in PEM. Everybody who connects must show a certificate as well, if `ca` says whose. */
export interface TlsIdentity {
  readonly key: string | Uint8Array;
  readonly cert: string | Uint8Array;
  /** Who signs the certificates of the others. Without it nobody has to show one, and those known to the system sign. */
  readonly ca?: string | Uint8Array | undefined;
  /** For which name the certificates of others must be; that, or the address, by which they were asked for by default. */
  readonly serverName?: string | undefined;
}

export interface NodeSocketsOptions {
  /** A function is called for each new connection. Return another object from it to renew the certificate. */
  readonly tls?: TlsIdentity | (() => TlsIdentity) | undefined;
  /** Receives a message about a failed TLS handshake, at most once a minute for each cause. */
  readonly onHandshakeFailure?: ((message: string) => void) | undefined;
  /** The certificate of whoever is called may be for a DNS name among these in place of its address, unless `tls.serverName` is given. */
  readonly peerNames?: readonly string[] | undefined;
  /** A SOCKS5 proxy through which all connections are made; it also looks up the names of hosts. */
  readonly proxy?: Endpoint | undefined;
  /** For how long a connection may take until the other side has answered; 5 s by default. */
  readonly connectMs?: number | undefined;
}

interface SocketSettings {
  readonly tls: (() => TlsIdentity) | undefined;
  readonly peerNames: readonly string[];
  readonly connectMs: number;
  readonly reportHandshake: HandshakeReport;
}

/** Unread data may come after the other side has ended: both ends of a connection are ended each by itself. */
const HALF_OPEN = { allowHalfOpen: true, noDelay: true } as const;
/**
 * A machine that has lost its power, or its way here, ends nothing. Whoever calls and then says nothing is asked after so long
 * whether it is there, by the operating system.
 */
const KEEP_ALIVE = { keepAlive: true, keepAliveInitialDelay: 300_000 } as const;
/** Programs that keep idle connections notice the end of one when they use it next. After so long it is ended without them. */
const LINGER_MS = 500;
/** Longer than anybody waits for it. */
const CONNECT_MS = 5000;
/** A caller has so much longer to begin TLS than this side would wait for an answer. */
const HANDSHAKE_FACTOR = 6;

export function createNodeSockets({
  tls,
  peerNames = [],
  proxy,
  connectMs = CONNECT_MS,
  onHandshakeFailure,
}: NodeSocketsOptions = {}): Sockets {
  const settings: SocketSettings = {
    tls: tls === undefined || typeof tls === "function" ? tls : () => tls,
    peerNames,
    connectMs,
    reportHandshake:
      onHandshakeFailure === undefined
        ? () => {}
        : createHandshakeReport(createSystemClock(), onHandshakeFailure),
  };
  return {
    async resolve(host) {
      if (isIP(host) !== 0 || proxy !== undefined) return [host];
      try {
        const found = await lookup(host, { all: true });
        return found.map(({ address }) => address);
      } catch (error) {
        throw problemOf(error, `the name ${host} cannot be looked up`);
      }
    },
    async connect(endpoint) {
      const carrier =
        proxy === undefined ? undefined : await connectThrough(proxy, endpoint, connectMs, HALF_OPEN);
      if (carrier !== undefined && tls === undefined) return new NodeConnection(carrier, endpoint, false);
      return connectTo(endpoint, settings, carrier);
    },
    listen: (endpoint, accept, pendingMax) => listenOn(endpoint, settings, accept, pendingMax),
  };
}

/** @param carrier the connection that TLS is to use, if there is one */
function connectTo(
  endpoint: Endpoint,
  { tls, peerNames, connectMs, reportHandshake }: SocketSettings,
  carrier: Socket | undefined,
): Promise<Connection> {
  const { host, port } = endpoint;
  return new Promise((resolve, reject) => {
    const socket =
      tls === undefined
        ? connectPlain({ host, port, ...HALF_OPEN })
        : connectSecure({
            host,
            port,
            socket: carrier,
            ...HALF_OPEN,
            ...clientOptions(host, tls(), peerNames),
          });
    const endWaiting = limitWait(socket, connectMs);
    const connection = new NodeConnection(socket, endpoint, tls !== undefined);
    const fail = (error: unknown): void => {
      const problem = problemOf(error, `no connection to ${nameOfEndpoint(endpoint)}`);
      // Errors of the network have codes of their own.
      if (tls !== undefined && problem.code === "failed") reportHandshake("to", endpoint, error);
      reject(problem);
    };
    socket.once("error", fail);
    socket.once(tls === undefined ? "connect" : "secureConnect", () => {
      socket.off("error", fail);
      endWaiting();
      resolve(connection);
    });
  });
}

function clientOptions(
  host: string,
  { key, cert, ca, serverName }: TlsIdentity,
  peerNames: readonly string[],
) {
  // An address is no name that TLS can ask for; the certificate is still compared with it.
  const asked = serverName ?? (isIP(host) === 0 ? host : undefined);
  const others = serverName === undefined ? peerNames.filter((name) => isIP(name) === 0) : [];
  return {
    ...pem({ key, cert, ca }),
    ...(asked !== undefined && { servername: asked }),
    checkServerIdentity(called: string, shown: PeerCertificate) {
      const isNamed = others.some((name) => checkServerIdentity(name, shown) === undefined);
      return isNamed ? undefined : checkServerIdentity(called, shown);
    },
  };
}

function pem({ key, cert, ca }: TlsIdentity) {
  const bytes = (part: string | Uint8Array) => (typeof part === "string" ? part : Buffer.from(part));
  return { key: bytes(key), cert: bytes(cert), ...(ca !== undefined && { ca: bytes(ca) }) };
}

function listenOn(
  endpoint: Endpoint,
  { tls, connectMs, reportHandshake }: SocketSettings,
  accept: (connection: Connection) => void,
  pendingMax: (() => number) | undefined,
) {
  const corked: Socket[] = [];
  const pending = pendingMax === undefined ? null : new PendingSockets(pendingMax);
  const take = (socket: Socket): void => {
    socket.allowHalfOpen = true;
    const connection = new NodeConnection(socket, remoteOf(socket), tls !== undefined, corked);
    if (pending !== null) connection.admit = () => pending.delete(carrierOf(socket));
    accept(connection);
  };
  const server: Server =
    tls === undefined
      ? createPlainServer({ ...HALF_OPEN, ...KEEP_ALIVE }, take)
      : createTlsServer(tls, HANDSHAKE_FACTOR * connectMs, reportHandshake, take);
  if (pending !== null) server.prependListener("connection", (socket: Socket) => pending.add(socket));
  return new Promise<{ endpoint: Endpoint; close: () => Promise<void> }>((resolve, reject) => {
    const fail = (error: unknown): void =>
      reject(problemOf(error, `cannot listen on ${nameOfEndpoint(endpoint)}`));
    server.once("error", fail);
    server.listen(endpoint.port, endpoint.host, () => {
      server.off("error", fail);
      // Such as one connection too many for the operating system: the others go on.
      server.on("error", () => {});
      const address = server.address();
      const port = typeof address === "object" && address !== null ? address.port : endpoint.port;
      resolve({
        endpoint: { host: endpoint.host, port },
        // At once: what `close` of the server waits for is the end of all connections.
        async close() {
          server.close();
        },
      });
    });
  });
}

function createTlsServer(
  currentIdentity: () => TlsIdentity,
  handshakeTimeout: number,
  reportHandshake: HandshakeReport,
  take: (socket: Socket) => void,
): Server {
  let identity = currentIdentity();
  const options = { ...HALF_OPEN, ...KEEP_ALIVE, ...pem(identity), requestCert: identity.ca !== undefined };
  // Until a connection is taken, nobody else would end it in return.
  const server = createSecureServer({ ...options, allowHalfOpen: false, handshakeTimeout }, take);
  server.prependListener("connection", (socket: Socket) => {
    // Node.js caches the address, which it could not look up after a failed handshake has closed the socket.
    remoteOf(socket);
    const current = currentIdentity();
    if (current !== identity) server.setSecureContext(pem((identity = current)));
  });
  return server.on("tlsClientError", (error, socket) => {
    const carrier = carrierOf(socket);
    // A TCP health check connects and sends nothing.
    if (carrier.bytesRead > 0) reportHandshake("from", remoteOf(carrier), socket.authorizationError ?? error);
    socket.destroy();
  });
}

/** Returns the TCP socket beneath a TLS socket, for which Node.js has no public property. */
function carrierOf(socket: Socket): Socket {
  return (socket as { _parent?: Socket | null })._parent ?? socket;
}

function remoteOf({ remoteAddress = "", remotePort = 0 }: Socket): Endpoint {
  return { host: plainAddress(remoteAddress), port: remotePort };
}

class NodeConnection implements Connection {
  admit?: () => void;
  readonly remote: Endpoint;
  readonly local: Endpoint | undefined;
  private readonly socket: Socket;
  private readonly isSecure: boolean;
  private handlers: ConnectionHandlers | null = null;
  private problem: SocketError | null = null;
  private isDestroyed = false;
  /** The sockets of its listener whose writes wait for the end of the turn. */
  private readonly corked: Socket[];

  constructor(socket: Socket, remote: Endpoint, isSecure: boolean, corked: Socket[] = []) {
    this.corked = corked;
    this.socket = socket;
    this.remote = remote;
    const { localAddress, localPort } = socket;
    if (localAddress !== undefined && localPort !== undefined) {
      this.local = { host: plainAddress(localAddress), port: localPort };
    }
    this.isSecure = isSecure;
    socket.on("error", (error) => {
      if (!this.isDestroyed)
        this.problem ??= problemOf(error, `the connection to ${nameOfEndpoint(remote)} broke`);
    });
  }

  get waitingBytes(): number {
    return this.socket.writableLength;
  }

  open(handlers: ConnectionHandlers): void {
    const { socket } = this;
    this.handlers = handlers;
    if (socket.destroyed) {
      queueMicrotask(() => handlers.onClose(this.problem));
      return;
    }
    socket.on("close", () => handlers.onClose(this.problem));
    socket.on("drain", () => handlers.onDrain?.());
    socket.on("end", () => {
      if (this.isDestroyed) return;
      if (handlers.onEnd === undefined) socket.end();
      else handlers.onEnd();
    });
    socket.on("data", (bytes) => {
      if (!this.isDestroyed) handlers.onBytes(bytes);
    });
  }

  /** What is written in one turn of the event loop goes out together: each call of the operating system costs more than all else. */
  write(bytes: Uint8Array, isLast = false): boolean {
    const { socket } = this;
    if (!socket.writable) return true;
    if (!isLast && socket.writableCorked === 0) {
      socket.cork();
      if (this.corked.push(socket) === 1) setImmediate(uncork, this.corked);
    }
    return socket.write(bytes);
  }

  pause(): void {
    this.socket.pause();
  }

  resume(): void {
    if (this.handlers !== null) this.socket.resume();
  }

  end(): void {
    const { socket } = this;
    if (socket.writableEnded) return;
    socket.end(() => {
      // What the operating system has taken still arrives, unless something is left unread here.
      socket.resume();
      const limit = setTimeout(() => socket.destroy(), LINGER_MS).unref();
      socket.once("close", () => clearTimeout(limit));
    });
  }

  destroy(): void {
    this.isDestroyed = true;
    const { socket } = this;
    // A reset fails while the end is being sent. Node then never closes the socket, and the process cannot exit.
    const hasSentAll = socket.writableEnded && socket.writableLength === 0;
    // The peer should not take it for an end in order. TLS has no such way; there the end says nothing of its own.
    if (this.isSecure || hasSentAll) socket.destroy();
    else socket.resetAndDestroy();
  }
}

function uncork(sockets: Socket[]): void {
  for (const socket of sockets.splice(0)) socket.uncork();
}

/** An address of version 4 that a listener for both versions reports as one of version 6. */
function plainAddress(address: string): string {
  return address.replace(/^::ffff:(?=\d+\.)/, "");
}
