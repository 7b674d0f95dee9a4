/**
 * Simulates the name server behind `dns.Resolver` and the `dns.resolve*` functions. It knows the addresses of machines, and has
 * no other record types.
 */
import dns from "node:dns";
import { isIP } from "node:net";
import type { SocketProblem } from "../../../engine/world/sockets/port.ts";
import { osConstants } from "../host/constants.ts";

export type Ask = (
  host: string,
  callback: (problem: SocketProblem | null, addresses: readonly string[]) => void,
) => void;

/** Returns the name of the machine that has an address. */
type NameOf = (address: string) => string | null;

/** The request object that Node's resolver creates for a DNS query. */
interface Question {
  /** @param problem a resolver error code, such as `ENOTFOUND`, or null on success */
  oncomplete(problem: string | null, records?: readonly unknown[], ttls?: readonly number[]): void;
}

type Server = readonly [family: number, address: string, port: number];

/** The names of the query methods of Node's native DNS handle, except the reverse lookup `getHostByAddr`. */
const QUESTIONS =
  "queryA queryAaaa queryAny queryCaa queryCname queryMx queryNaptr queryNs queryPtr querySoa querySrv queryTlsa queryTxt";
const TTL_S = 30;
/** Node's error number for calling `setServers` while a query is pending. */
const PENDING = -1000;
const DNS_PORT = 53;
const LOOPBACK = "127.0.0.1";

type Query = (question: Question, host: string) => number;

/** Replaces the native handle through which a `dns.Resolver` queries its servers. */
class Channel {
  private readonly ask: Ask;
  private readonly nameOf: NameOf;
  private readonly pending = new Set<Question>();
  private servers: readonly Server[] = [[4, LOOPBACK, DNS_PORT]];
  readonly setLocalAddress: NativeChannel["setLocalAddress"];

  constructor(ask: Ask, nameOf: NameOf, native: NativeChannel) {
    this.ask = ask;
    this.nameOf = nameOf;
    this.setLocalAddress = (...addresses) => native.setLocalAddress(...addresses);
    const queries = QUESTIONS.split(" ").map((name) => [name, this.queryFor(name)]);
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
    for (const question of this.pending) {
      this.pending.delete(question);
      process.nextTick(() => question.oncomplete("ECANCELLED"));
    }
  }

  getHostByAddr(question: Question, address: string): number {
    if (isIP(address) === 0) return -osConstants.errno.EINVAL;
    process.nextTick(() => {
      const name = this.nameOf(address);
      if (name === null) question.oncomplete("ENOTFOUND");
      else question.oncomplete(null, [name]);
    });
    return 0;
  }

  private queryFor(name: string): Query {
    return (question, host) => {
      this.pending.add(question);
      this.ask(host, (problem, found) => {
        if (!this.pending.delete(question)) return;
        const code = problem === "EAI_AGAIN" ? "ETIMEOUT" : isIP(host) > 0 ? "ENOTFOUND" : problem;
        const ttls = found.map(() => TTL_S);
        if (code !== null) question.oncomplete(code);
        else if (name === "queryA") question.oncomplete(null, [...found], ttls);
        else if (name !== "queryAny") question.oncomplete("ENODATA");
        else
          question.oncomplete(
            null,
            found.map((address) => ({ type: "A", address, ttl: TTL_S })),
          );
      });
      return 0;
    };
  }
}

/** A resolver's original native handle. It sends no queries, and is kept only to validate `setLocalAddress` arguments. */
interface NativeChannel {
  setLocalAddress(...addresses: readonly unknown[]): void;
}

type Functions = Record<string, (...args: readonly unknown[]) => unknown>;
type ResolverClass = new (options?: dns.ResolverOptions) => object;

export interface Resolving {
  readonly callbacks: Readonly<Record<string, unknown>>;
  readonly promises: Readonly<Record<string, unknown>>;
}

export function createResolving(ask: Ask, nameOf: NameOf): Resolving {
  const callbacks = createPart(ask, nameOf, dns, dns.Resolver);
  const promises = createPart(ask, nameOf, dns.promises, dns.promises.Resolver);
  const setServers = (servers: readonly string[]): void => {
    callbacks.setServers(servers);
    promises.setServers(servers);
  };
  return { callbacks: { ...callbacks, setServers }, promises };
}

/** Creates a simulated `Resolver` class, and the module-level functions that call the default resolver. */
function createPart(ask: Ask, nameOf: NameOf, module: object, Original: ResolverClass) {
  class Resolver extends Original {
    declare _handle: object;

    constructor(options?: dns.ResolverOptions) {
      super(options);
      const { _handle: native } = this as unknown as { readonly _handle: NativeChannel };
      this._handle = new Channel(ask, nameOf, native);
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
