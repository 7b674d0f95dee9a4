/** Adapts the simulator's sockets to the interface that the cache's cluster and server code expect. */
import {
  type Connection,
  type ConnectionHandlers,
  type Endpoint,
  SocketError,
  type SocketErrorCode,
  type Sockets,
} from "../../../src/cluster/sockets.ts";
import type { Socket, SocketProblem, SocketsPort } from "../../engine/world/sockets/port.ts";

/** The high-water mark above which a writer should wait, which is Node's default. */
const WAITING_BYTES_MAX = 16_384;

export function createSimulatedSockets(port: SocketsPort): Sockets {
  function resolveHost(host: string): Promise<readonly string[]> {
    return new Promise((resolve, reject) => {
      port.lookup(host, (problem, addresses) => {
        if (problem === null) resolve(addresses);
        else reject(problemOf(problem, `the name ${host} cannot be looked up`));
      });
    });
  }

  async function addressOf(host: string): Promise<string> {
    const [address] = await resolveHost(host);
    return address as string;
  }

  return {
    resolve: resolveHost,
    async connect(endpoint) {
      const address = await addressOf(endpoint.host);
      return new Promise((resolve, reject) => {
        const socket = port.connect({ address, port: endpoint.port }, (problem) => {
          if (problem === null) resolve(new SimulatedConnection(socket, endpoint));
          else reject(problemOf(problem, `no connection to ${nameOf(endpoint)}`));
        });
      });
    },
    async listen(endpoint, accept) {
      const address = await addressOf(endpoint.host);
      const listening = port.listen({ address, port: endpoint.port }, (socket) => {
        const { remote } = socket;
        accept(new SimulatedConnection(socket, { host: remote.address, port: remote.port }));
      });
      if (typeof listening === "string") throw problemOf(listening, `cannot listen on ${nameOf(endpoint)}`);
      return {
        endpoint: { host: endpoint.host, port: listening.at.port },
        close: async () => listening.close(),
      };
    },
  };
}

class SimulatedConnection implements Connection {
  readonly remote: Endpoint;
  private readonly socket: Socket;
  private handlers: ConnectionHandlers | null = null;
  private isDrainAwaited = false;
  private isClosed = false;

  constructor(socket: Socket, remote: Endpoint) {
    this.socket = socket;
    this.remote = remote;
  }

  get waitingBytes(): number {
    return this.socket.waitingBytes;
  }

  open(handlers: ConnectionHandlers): void {
    this.handlers = handlers;
    if (this.isClosed) {
      queueMicrotask(() => handlers.onClose(null));
      return;
    }
    this.socket.open({
      bytes: (bytes) => handlers.onBytes(bytes),
      drained: () => {
        if (!this.isDrainAwaited) return;
        this.isDrainAwaited = false;
        handlers.onDrain?.();
      },
      ended: () => {
        if (handlers.onEnd === undefined) this.socket.end();
        else handlers.onEnd();
      },
      closed: (problem) => {
        this.isClosed = true;
        handlers.onClose(
          problem === null ? null : problemOf(problem, `the connection to ${nameOf(this.remote)} broke`),
        );
      },
    });
  }

  write(bytes: Uint8Array): boolean {
    if (this.isClosed) return true;
    this.socket.write(bytes);
    if (this.waitingBytes < WAITING_BYTES_MAX) return true;
    this.isDrainAwaited = true;
    return false;
  }

  pause(): void {
    this.socket.pause();
  }

  resume(): void {
    this.socket.resume();
  }

  end(): void {
    this.socket.end();
  }

  destroy(): void {
    if (this.isClosed) return;
    this.isClosed = true;
    this.socket.reset();
    const { handlers } = this;
    if (handlers !== null) queueMicrotask(() => handlers.onClose(null));
  }
}

const CODES: Readonly<Record<SocketProblem, readonly [SocketErrorCode, string]>> = {
  EADDRINUSE: ["address-in-use", "another program uses this port"],
  EADDRNOTAVAIL: ["address-not-available", "this machine does not have that address"],
  EAI_AGAIN: ["unknown-host", "nobody has answered"],
  ECONNREFUSED: ["refused", "nobody listens there"],
  ECONNRESET: ["reset", "the other side broke it off"],
  ENOTFOUND: ["unknown-host", "nobody knows the name"],
  ETIMEDOUT: ["timed-out", "no answer came"],
};

function problemOf(problem: SocketProblem, what: string): SocketError {
  const [code, why] = CODES[problem];
  return new SocketError(code, `${what}: ${why}`);
}

function nameOf({ host, port }: Endpoint): string {
  return `${host}:${port}`;
}
