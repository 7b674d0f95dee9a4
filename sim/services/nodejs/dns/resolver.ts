/**
 * Simulates the name server behind `dns.Resolver` and the `dns.resolve*` functions. It knows the addresses of
 * machines, and has no other record types.
 */
import dns from "node:dns";
import { isIP } from "node:net";
import { AsyncResource } from "node:async_hooks";
import type { SocketProblem } from "../../../engine/world/sockets/port.ts";
import { LOOPBACK } from "../net/addresses.ts";
import type { ProgramInstance } from "../program-instance.ts";
import { osConstants } from "../host/constants.ts";

/**
 * Looks up a host name in the simulated network, and keeps the program from exiting until the callback has
 * run.
 */
export function lookUpHost(
  instance: ProgramInstance,
  host: string,
  callback: (problem: SocketProblem | null, addresses: readonly string[]) => void,
): void {
  const context = new AsyncResource("GETADDRINFOREQWRAP");
  instance.hold(1, "GetAddrInfoReqWrap");
  instance.machine.sockets.lookup(host, (problem, addresses) => {
    instance.enter(() => {
      instance.hold(-1, "GetAddrInfoReqWrap");
      callback(problem, addresses);
    }, context);
  });
}

export const machineNameOf = ({ machine }: ProgramInstance, address: string): string | null =>
  machine.sockets.nameOf?.(address) ?? null;

/** The request object that Node's resolver creates for a DNS query. */
interface QueryRequest {
  /** @param problem a resolver error code, such as `ENOTFOUND`, or null on success */
  oncomplete(problem: string | null, records?: readonly unknown[], ttls?: readonly number[]): void;
}

type Server = readonly [family: number, address: string, port: number];

/** The names of the query methods of Node's native DNS handle, except the reverse lookup `getHostByAddr`. */
const QUERY_METHODS =
  "queryA queryAaaa queryAny queryCaa queryCname queryMx queryNaptr queryNs queryPtr querySoa querySrv queryTlsa queryTxt";
const TTL_S = 30;
/** Node's error number for calling `setServers` while a query is pending. */
const PENDING = -1000;
const DNS_PORT = 53;

type Query = (request: QueryRequest, host: string) => number;

/** Replaces the native handle through which a `dns.Resolver` queries its servers. */
class Channel {
  readonly #instance: ProgramInstance;
  private readonly pending = new Set<QueryRequest>();
  private servers: readonly Server[] = [[4, LOOPBACK, DNS_PORT]];
  readonly setLocalAddress: NativeChannel["setLocalAddress"];

  constructor(instance: ProgramInstance, native: NativeChannel) {
    this.#instance = instance;
    this.setLocalAddress = (...addresses) => native.setLocalAddress(...addresses);
    const queries = QUERY_METHODS.split(" ").map((name) => [name, this.queryFor(name)]);
    Object.assign(this, Object.fromEntries(queries));
  }

  getServers(): unknown[][] {
    return this.servers.map(([, address, port]) => [address, port]);
  }

  setServers(servers: readonly Server[]): number {
    if (this.pending.size > 0) return PENDING;
    this.servers = [...servers];
    return 0;
  }

  cancel(): void {
    for (const request of this.pending) {
      this.pending.delete(request);
      process.nextTick(() => request.oncomplete("ECANCELLED"));
    }
  }

  getHostByAddr(request: QueryRequest, address: string): number {
    if (isIP(address) === 0) return -osConstants.errno.EINVAL;
    process.nextTick(() => {
      const name = machineNameOf(this.#instance, address);
      if (name === null) request.oncomplete("ENOTFOUND");
      else request.oncomplete(null, [name]);
    });
    return 0;
  }

  private queryFor(name: string): Query {
    return (request, host) => {
      this.pending.add(request);
      lookUpHost(this.#instance, host, (problem, found) => {
        if (!this.pending.delete(request)) return;
        if (problem === "EAI_AGAIN") return request.oncomplete("ETIMEOUT");
        if (isIP(host) > 0) return request.oncomplete("ENOTFOUND");
        if (problem !== null) return request.oncomplete(problem);
        const ttls = found.map(() => TTL_S);
        const records = found.map((address) => ({ type: "A", address, ttl: TTL_S }));
        if (name === "queryA") request.oncomplete(null, [...found], ttls);
        else if (name === "queryAny") request.oncomplete(null, records);
        else request.oncomplete("ENODATA");
      });
      return 0;
    };
  }
}

/**
 * A resolver's original native handle. It sends no queries, and is kept only to validate `setLocalAddress`
 * arguments.
 */
interface NativeChannel {
  setLocalAddress(...addresses: readonly unknown[]): void;
}

type Functions = Record<string, (...args: readonly unknown[]) => unknown>;
type ResolverClass = new (options?: dns.ResolverOptions) => object;

export function createResolving(instance: ProgramInstance) {
  const callbacks = createPart(instance, dns, dns.Resolver);
  const promises = createPart(instance, dns.promises, dns.promises.Resolver);
  const setServers = (servers: readonly string[]): void => {
    callbacks.setServers(servers);
    promises.setServers(servers);
  };
  return { callbacks: { ...callbacks, setServers }, promises };
}

/** Creates a simulated `Resolver` class, and the module-level functions that call the default resolver. */
function createPart(instance: ProgramInstance, module: object, Original: ResolverClass) {
  class Resolver extends Original {
    declare _handle: object;

    constructor(options?: dns.ResolverOptions) {
      super(options);
      const { _handle: native } = this as unknown as { readonly _handle: NativeChannel };
      this._handle = new Channel(instance, native);
    }
  }
  const create = (): Functions => new Resolver() as unknown as Functions;
  let current: Functions | null = null;
  const names = Object.keys(module).filter((name) => name in Original.prototype);
  const functions = names.map((name) => [
    name,
    (...args: readonly unknown[]): unknown => (current ??= create())[name]?.(...args),
  ]);
  return {
    ...(Object.fromEntries(functions) as Functions),
    setServers(servers: readonly string[]): void {
      const next = create();
      next["setServers"]?.(servers);
      current = next;
    },
    Resolver,
  };
}
