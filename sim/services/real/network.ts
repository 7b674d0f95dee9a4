/**
 * Gives a real process the network view of one machine: other machines' names resolve to them, and its own
 * host name and ports do not clash with theirs. It patches `net`, `dns` and `os`, so that clients and
 * frameworks work unchanged.
 */
import { subscribe } from "node:diagnostics_channel";
import dns from "node:dns";
import { syncBuiltinESMExports } from "node:module";
import os from "node:os";
import net, { type AddressInfo, type Socket } from "node:net";
import tls, { type SecureContextOptions } from "node:tls";
import { publicAuthority } from "../nodejs/tls/public-authority.ts";
import type { SecureContext } from "../nodejs/tls/trust.ts";
import { isLoopback, systemError } from "./addresses.ts";
import { joinSimulator, sendMessage, type ToProgram, type ToSimulator } from "../../experiments/real/link.ts";
import { closeOtherWaysOut } from "./other-ways-out.ts";

export interface ProgramLink {
  send(message: ToSimulator): void;
  /** Called when the simulator requests a client operation from this program. */
  onPerform: (message: Extract<ToProgram, { kind: "perform" }>) => void;
  /** Called when random faults end. */
  onCalm: () => void;
}

type Options = Readonly<Record<string, unknown>> & {
  readonly host?: string;
  readonly port?: number | string;
};
type Callback = (...args: unknown[]) => void;
type SimulatorResponse = Extract<ToProgram, { kind: "reached" | "found" }>;

const LOOPBACK = "127.0.0.1";

/** @param address where the simulator listens for this machine */
export async function joinNetwork(address: string): Promise<ProgramLink> {
  const waiting = new Map<number, (response: SimulatorResponse) => void>();
  /** Maps each port that the program asked for to the real port that it listens on. */
  const ports = new Map<number, number>();
  let lastId = 0;
  const link: ProgramLink = { send: (message) => sendMessage(socket, message), onPerform() {}, onCalm() {} };
  const socket = await joinSimulator<ToProgram>(address, (message) => {
    if (message.kind === "perform") link.onPerform(message);
    else if (message.kind === "calm") link.onCalm();
    else if ("id" in message) waiting.get(message.id)?.(message as SimulatorResponse);
  });

  function request(fields: Record<string, unknown>): Promise<SimulatorResponse> {
    const id = ++lastId;
    socket.ref();
    return new Promise((resolve) => {
      waiting.set(id, (response) => {
        waiting.delete(id);
        if (waiting.size === 0) socket.unref();
        resolve(response);
      });
      link.send({ ...fields, id } as ToSimulator);
    });
  }

  replaceConnect(ports, request);
  replaceListen(ports, link);
  replaceLookup(request);
  trustSimulatedAuthority();
  // Give each machine its own host name, because programs that identify themselves by it would otherwise
  // collide.
  const { HOSTNAME: name } = process.env;
  if (name !== undefined) Object.assign(os, { hostname: () => name });
  syncBuiltinESMExports();
  return link;
}

function replaceConnect(
  ports: ReadonlyMap<number, number>,
  request: (fields: Record<string, unknown>) => Promise<SimulatorResponse>,
): void {
  const { connect } = net.Socket.prototype as unknown as { connect: (...args: unknown[]) => Socket };
  // Track whether there are child processes or worker threads, because they may listen on ports that `ports`
  // does not list.
  let hasChildren = false;
  for (const channel of ["child_process", "worker_threads"]) subscribe(channel, () => (hasChildren = true));
  function connectInside(this: Socket, ...args: unknown[]): Socket {
    const [options, callback] = connectionOptions(args);
    const port = Number(options.port);
    const host = options.host ?? "localhost";
    if (isPath(options)) return connect.call(this, options, callback);
    if (isLoopback(host) && !ports.has(port) && !hasChildren) {
      // Reject unknown local ports, which might belong to a real service such as the developer's own
      // database.
      const error = Object.assign(systemError("ECONNREFUSED", "connect", `${host}:${port}`), {
        address: host,
        port,
      });
      (this as { connecting: boolean }).connecting = true;
      setImmediate(() => this.destroy(error));
      return this;
    }
    if (isLoopback(host)) {
      return connect.call(this, { ...options, host: LOOPBACK, port: ports.get(port) ?? port }, callback);
    }
    if (callback !== undefined) this.once("connect", callback);
    // Mark the socket as connecting, so that it buffers writes until the real port is known.
    (this as { connecting: boolean }).connecting = true;
    void request({ kind: "connect", host, port }).then((response) => {
      if (this.destroyed || response.kind !== "reached") return;
      if (response.problem === null) {
        connect.call(this, { ...options, host: LOOPBACK, port: response.port, lookup: undefined });
      } else {
        const error = systemError(
          response.problem,
          response.problem === "ENOTFOUND" ? "getaddrinfo" : "connect",
          host,
        );
        this.destroy(Object.assign(error, { address: host, port }));
      }
    });
    return this;
  }
  Object.assign(net.Socket.prototype, { connect: connectInside });
}

/**
 * Normalizes the argument forms of `connect` and `listen`, including the single array that `net.connect`
 * passes.
 */
function connectionOptions(args: readonly unknown[]): [options: Options, callback: Callback | undefined] {
  const list = Array.isArray(args[0]) ? (args[0] as unknown[]) : args;
  const [first, second] = list;
  const callback = list.findLast((each) => typeof each === "function") as Callback | undefined;
  if (typeof first === "object" && first !== null) return [first as Options, callback];
  if (typeof first === "string" && !/^\d+$/.test(first)) return [{ path: first }, callback];
  return [{ port: Number(first ?? 0), ...(typeof second === "string" && { host: second }) }, callback];
}

/** Whether the options name a Unix socket. Checks the type, because `node:http` passes `path: null`. */
function isPath({ path }: Options): boolean {
  return typeof path === "string";
}

function replaceListen(ports: Map<number, number>, link: ProgramLink): void {
  // oxlint-disable-next-line typescript/unbound-method -- they are called with their server
  const { listen, address } = net.Server.prototype;
  const wanted = new WeakMap<object, number>();
  function listenInside(this: net.Server, ...args: unknown[]): net.Server {
    const [options, callback] = connectionOptions(args);
    if (isPath(options)) return listen.call(this, options, callback as () => void);
    this.prependOnceListener("listening", () => {
      const { port: realPort } = address.call(this) as AddressInfo;
      const port = Number(options.port ?? 0) || realPort;
      wanted.set(this, port);
      ports.set(port, realPort);
      link.send({ kind: "listen", port, realPort });
    });
    return listen.call(this, { ...options, host: LOOPBACK, port: 0 }, callback as () => void);
  }
  function addressInside(this: net.Server): ReturnType<typeof address> {
    const own = address.call(this);
    const port = wanted.get(this);
    return typeof own === "object" && own !== null && port !== undefined ? { ...own, port } : own;
  }
  Object.assign(net.Server.prototype, { listen: listenInside, address: addressInside });
}

function replaceLookup(request: (fields: Record<string, unknown>) => Promise<SimulatorResponse>): void {
  const { lookup } = dns;
  const { lookup: promised } = dns.promises;
  async function find(host: string): Promise<readonly string[]> {
    const response = await request({ kind: "lookup", host });
    if (response.kind !== "found" || response.problem !== null) {
      throw systemError(response.problem ?? "ENOTFOUND", "getaddrinfo", host);
    }
    return response.addresses;
  }
  closeOtherWaysOut(find);
  const isPlain = (host: unknown): boolean =>
    typeof host !== "string" || isLoopback(host) || net.isIP(host) !== 0;
  const isAll = (options: unknown): boolean =>
    typeof options === "object" && (options as Options | null)?.["all"] === true;
  const entries = (addresses: readonly string[]) => addresses.map((address) => ({ address, family: 4 }));
  Object.assign(dns, {
    lookup(host: string, ...more: unknown[]) {
      if (isPlain(host)) return (lookup as unknown as Callback)(host, ...more);
      const callback = more.at(-1) as Callback;
      find(host).then(
        (addresses) => {
          if (isAll(more[0])) callback(null, entries(addresses));
          else callback(null, addresses[0], 4);
        },
        (error: unknown) => callback(error),
      );
    },
  });
  Object.assign(dns.promises, {
    async lookup(host: string, options?: object) {
      if (isPlain(host)) return promised(host, options ?? {});
      const found = entries(await find(host));
      return isAll(options) ? found : found[0];
    },
  });
}

/**
 * Adds the simulator's root CA to the default trusted CAs, so that programs accept the certificates of fake
 * HTTPS backends.
 */
function trustSimulatedAuthority(): void {
  const { createSecureContext } = tls;
  Object.assign(tls, {
    createSecureContext(options?: SecureContextOptions) {
      const made = createSecureContext(options);
      if (!options?.ca) (made as SecureContext).context.addCACert(publicAuthority());
      return made;
    },
  });
}
