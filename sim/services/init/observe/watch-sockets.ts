/** Observes the socket.io and `ws` servers in a running program, and what its socket.io handlers do. */
import { memoized } from "../../../engine/kernel/collections.ts";
import type { CommonModule } from "../../nodejs/program/common-modules.ts";
import { onCall } from "../../workloads/watch-package.ts";
import { MARK } from "./body-reads.ts";

interface IoServer {
  readonly _nsps: ReadonlyMap<string, unknown>;
  path(): string;
}

interface WsServer {
  readonly options: { readonly path?: string | null; readonly port?: number | null };
}

export class SocketWatch {
  readonly servers = new Set<IoServer>();
  /** Each handler's parameter count, by namespace and event. Filled in once a client has connected. */
  readonly handlers = new Map<string, Map<string, number>>();
  /**
   * The rooms that handlers have joined, and (`addressed`) the rooms that were broadcast to. Readers clear
   * these lists.
   */
  readonly joined: string[] = [];
  readonly addressed: string[] = [];
  /** The options of each `ws` server, except the servers that socket.io uses internally. */
  readonly webSockets: WsServer["options"][] = [];

  loaded(module: CommonModule, path: string): void {
    const classes = module.exports as Record<string, { readonly prototype: object } | undefined>;
    if (path.endsWith("/ws/lib/websocket-server.js"))
      module.exports = new Proxy(module.exports as new () => WsServer, {
        construct: (...args) => {
          const server = Reflect.construct(...args) as WsServer;
          if (!/[\\/]engine\.io[\\/]/.test(String(new Error().stack))) this.webSockets.push(server.options);
          return server;
        },
      });
    else if (path.endsWith("/socket.io/dist/index.js"))
      onCall(classes["Server"]?.prototype, "bind", (server: IoServer) => this.servers.add(server));
    else if (path.endsWith("/socket.io/dist/socket.js")) this.watchSocket(classes["Socket"]?.prototype);
    else if (path.endsWith("/socket.io/dist/broadcast-operator.js"))
      onCall(classes["BroadcastOperator"]?.prototype, "emit", ({ rooms }: { rooms: Set<unknown> }) =>
        this.addressed.push(...[...rooms].map(String)),
      );
  }

  private watchSocket(prototype: unknown): void {
    const hasMessage = new WeakSet<object>();
    onCall(prototype, "on", ({ nsp }: { nsp: { name: string } }, event: unknown, handler: () => void) => {
      if (typeof event !== "string" || RESERVED.has(event)) return;
      memoized(this.handlers, nsp.name, () => new Map()).set(event, handler.length);
    });
    onCall(prototype, "dispatch", (socket: object, packet: unknown[]) => {
      hasMessage.add(socket);
      // Parse the payload again with `MARK`, so that the handler's field reads are recorded as they are for
      // HTTP bodies.
      if (typeof packet[1] === "object") packet[1] = JSON.parse(JSON.stringify(packet[1]) + MARK);
    });
    onCall(prototype, "join", (socket: object, rooms: unknown) => {
      if (hasMessage.has(socket)) this.joined.push(...[rooms].flat().map(String));
    });
  }
}

/** The events that socket.io emits itself. */
const RESERVED = new Set([
  "connect",
  "connect_error",
  "disconnect",
  "disconnecting",
  "error",
  "newListener",
  "removeListener",
]);
