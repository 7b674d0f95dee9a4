/**
 * Connects real processes to the simulated network. Each machine has its own SOCKS5 proxy, which identifies
 * the caller. Programs without proxy support get a local forwarding port for each remote port instead.
 */
import { type AddressInfo, connect, createServer, type Server, type Socket as RealSocket } from "node:net";
import { memoized } from "../../engine/kernel/collections.ts";
import type { Socket, SocketAddress, SocketProblem, SocketsPort } from "../../engine/world/sockets/port.ts";
import { type RunAsEvent, carry, type MessageTap } from "./carry.ts";
import { answerSocksRequest, readSocksRequest } from "./socks.ts";

const HOST = "127.0.0.1";
/** How long a process may take to connect to the port that was opened for one of its connections. */
const MEETING_MS = 10_000;
const CONNECTION = { allowHalfOpen: true, noDelay: true } as const;

export interface SimulatedSide {
  /** The simulated sockets of the current incarnation. Null while the machine is down. */
  readonly sockets: SocketsPort | null;
  readonly act: RunAsEvent;
  /** Creates an observer for the messages of a new connection with another machine. */
  readonly listen?: (() => MessageTap) | undefined;
}

/**
 * Resolves a name in the simulated network, and connects to the first address that accepts.
 *
 * @returns a function that cancels the attempt
 */
function reach(
  { sockets }: SimulatedSide,
  { address, port }: SocketAddress,
  callback: (problem: SocketProblem | null, simulated: Socket | null) => void,
): () => void {
  let present: Socket | null = null;
  let isOver = false;
  const attempt = ([first, ...others]: readonly string[], before: SocketProblem): void => {
    if (isOver) return;
    if (first === undefined || sockets === null) {
      callback(before, null);
      return;
    }
    const simulated = sockets.connect({ address: first, port }, (problem) => {
      if (problem === null) callback(null, simulated);
      else attempt(others, problem);
    });
    present = simulated;
  };
  if (sockets === null) callback("ECONNRESET", null);
  else sockets.lookup(address, (problem, addresses) => attempt(addresses, problem ?? "ENOTFOUND"));
  return () => {
    isOver = true;
    present?.reset();
  };
}

export interface Proxies {
  readonly proxy: string;
  open(to: SocketAddress): Promise<SocketAddress>;
  /**
   * Connects to another machine, and opens a port at which the process can take over the connection.
   *
   * @param callback called with the reason why there is no connection, or with the port
   */
  connect(to: SocketAddress, callback: (problem: SocketProblem | null, port: number) => void): void;
  /** Accepts connections from other machines for a port, and passes them on to a port of the process. */
  admit(port: number, realPort: number): void;
  close(): void;
}

export async function createProxies(inside: SimulatedSide): Promise<Proxies> {
  const servers = new Set<Server>();
  const sockets = new Set<RealSocket>();
  const byPort = new Map<string, Promise<SocketAddress>>();

  const join = (socket: RealSocket, simulated: Socket): void =>
    carry(socket, simulated, inside.act, inside.listen?.());

  function keep(socket: RealSocket): RealSocket {
    sockets.add(socket);
    return socket.on("error", () => {}).on("close", () => sockets.delete(socket));
  }

  async function listen(take: (socket: RealSocket) => void): Promise<Server> {
    const server = createServer(CONNECTION, (socket) => take(keep(socket)));
    servers.add(server);
    server.once("close", () => servers.delete(server));
    await new Promise<void>((resolve, reject) => {
      server.once("error", reject).listen(0, HOST, resolve);
    });
    return server;
  }

  /**
   * Connects a real socket to an address in the simulated network. `answer` gets the result before any byte
   * is forwarded.
   */
  function lead(
    socket: RealSocket,
    to: SocketAddress,
    answer: (problem: SocketProblem | null) => void,
  ): void {
    inside.act(() => {
      const giveUp = reach(inside, to, (problem, simulated) => {
        answer(problem);
        if (simulated === null) socket.destroySoon();
        else join(socket, simulated);
      });
      // The process may close its socket before the connection is established.
      socket.once("close", () => inside.act(giveUp));
    });
  }

  /**
   * Opens a local port that accepts one connection from the process, and pipes it to the simulated socket.
   */
  async function meet(simulated: Socket): Promise<number> {
    const server = await listen((socket) => {
      clearTimeout(late);
      server.close();
      inside.act(() => join(socket, simulated));
    });
    const late = setTimeout(() => {
      server.close();
      inside.act(() => simulated.reset());
    }, MEETING_MS);
    late.unref();
    return portOf(server);
  }

  const proxy = await listen((socket) => {
    void readSocksRequest(socket).then((to) => {
      if (to === null) socket.destroy();
      else lead(socket, to, (problem) => answerSocksRequest(socket, problem));
    });
  });

  return {
    proxy: `${HOST}:${portOf(proxy)}`,
    open: (to) =>
      memoized(byPort, `${to.address}:${to.port}`, () =>
        listen((socket) =>
          lead(socket, to, (problem) => {
            if (problem !== null) socket.resetAndDestroy();
          }),
        ).then((server) => ({ address: HOST, port: portOf(server) })),
      ),
    connect(to, callback) {
      inside.act(() => {
        reach(inside, to, (problem, simulated) => {
          if (simulated === null) callback(problem, 0);
          else void meet(simulated).then((port) => callback(null, port));
        });
      });
    },
    admit(port, realPort) {
      inside.sockets?.listen({ address: "0.0.0.0", port }, (simulated) => {
        const socket = keep(connect({ host: HOST, port: realPort, ...CONNECTION }));
        socket.once("connect", () => inside.act(() => join(socket, simulated)));
        socket.once("error", () => inside.act(() => simulated.reset()));
      });
    },
    close() {
      for (const server of servers) server.close();
      for (const socket of sockets) socket.destroy();
    },
  };
}

function portOf(server: Server): number {
  return (server.address() as AddressInfo).port;
}
