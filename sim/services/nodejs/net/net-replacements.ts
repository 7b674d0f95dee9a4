/**
 * Gives the sockets and servers of simulated programs simulated handles. Everything above the handle is
 * Node's own code.
 */
import net from "node:net";
import { runningInstance } from "../program-instance.ts";
import { type Replacement, replaceMethod } from "../replacement.ts";
import { giveHandle, isNormalized, normalizeArguments } from "../internals.ts";
import { ANY_6 } from "./addresses.ts";
import { withAllAddresses } from "./attempts.ts";
import { withMachineTimer } from "./idle-timer.ts";
import { ForeignHandle, PathServerHandle, ServerHandle } from "./server-handle.ts";
import { clusterWorkers } from "./shared-ports.ts";
import { TcpHandle } from "./tcp-handle.ts";

interface SocketInside extends net.Socket {
  _handle: object | null;
  _peername: object | null;
  _reset(): void;
}

interface ServerInside extends net.Server {
  _handle: object | null;
}

/** The arguments of Node's internal `_listen2`. A port of -1 means that the address is a Unix socket path. */
type ListenArguments = [
  address: string | null,
  port: number,
  family: number,
  backlog: unknown,
  fd: unknown,
  flags?: number,
];
const IPV6 = 6;

export const netReplacements: readonly Replacement[] = [
  replaceMethod(net.Socket.prototype, "connect", (original: (...args: unknown[]) => net.Socket) => {
    return function connect(this: SocketInside, ...args: unknown[]): net.Socket {
      const instance = runningInstance();
      if (instance === null) return Reflect.apply(original, this, args);
      const [first] = args;
      const normalized = isNormalized(first) ? first : normalizeArguments(args);
      const { host, port, path } = normalized[0] as { host?: string; port?: unknown; path?: string };
      const forwarded = path
        ? instance.addressing?.connectingToPath(path)
        : instance.addressing?.connecting({ host: host || "localhost", port: Number(port) });
      const options =
        forwarded === undefined
          ? normalized[0]
          : { ...normalized[0], ...(path && { path: undefined }), ...forwarded };
      normalized[0] = { ...withAllAddresses(this, options) };
      if (this.destroyed || this._handle === null) {
        // Revive a destroyed socket, as Node does, since a program may reconnect it.
        if (this.destroyed) (this as unknown as { _undestroy(): void })._undestroy();
        this._peername = null;
        giveHandle(this, new TcpHandle(instance));
      }
      return Reflect.apply(original, this, [normalized]);
    };
  }),

  // Node keeps `_listen2` as a method so that other code can wrap it.
  replaceMethod(net.Server.prototype, "_listen2", (original: (...args: unknown[]) => void) => {
    return function listen(this: ServerInside, ...args: unknown[]): void {
      const instance = runningInstance();
      if (instance === null) return Reflect.apply(original, this, args);
      const [given, port, family, backlog, fd, flags] = args as ListenArguments;
      if (typeof fd === "number" && fd >= 0) {
        this._handle ??= new ForeignHandle(instance);
        return Reflect.apply(original, this, args);
      }
      clusterWorkers.get(instance)?.adopt(this);
      const address = instance.addressing?.listening(given, port) ?? given ?? ANY_6;
      const isPath = port === -1;
      this._handle ??= isPath
        ? new PathServerHandle(instance, address)
        : new ServerHandle(instance, address, port, flags);
      const kind = given === null ? IPV6 : family;
      return Reflect.apply(original, this, [address, port, kind, backlog, fd, flags]);
    };
  }),

  // Node's `resetAndDestroy` accepts only real TCP handles.
  replaceMethod(net.Socket.prototype, "resetAndDestroy", (original: () => net.Socket) => {
    return function resetAndDestroy(this: SocketInside): net.Socket {
      if (!(this._handle instanceof TcpHandle)) return Reflect.apply(original, this, []);
      if (this.connecting) this.once("connect", () => this._reset());
      else this._reset();
      return this;
    };
  }),

  replaceMethod(net.Socket.prototype, "setTimeout", withMachineTimer),
];
