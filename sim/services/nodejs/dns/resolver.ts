/**
 * Questions to a name server, as `node:dns` asks them besides `lookup`. Node's own resolvers ask here. The server knows the addresses of
 * machines, and no other records.
 */
import dns from "node:dns";
import { isIP } from "node:net";
import type { SocketProblem } from "../../../engine/world/sockets/port.ts";
import { osConstants } from "../host/constants.ts";

export type Ask = (
  host: string,
  callback: (problem: SocketProblem | null, addresses: readonly string[]) => void,
) => void;

/** The name of a machine by its address. */
type NameOf = (address: string) => string | null;

/** What Node's resolver has made of a question. */
interface Question {
  /** @param problem a name of an error, as resolvers have them, or null */
  oncomplete(problem: string | null, records?: readonly unknown[], ttls?: readonly number[]): void;
}

type Server = readonly [family: number, address: string, port: number];

/** All questions but the one for names of an address. */
const QUESTIONS =
  "queryA queryAaaa queryAny queryCaa queryCname queryMx queryNaptr queryNs queryPtr querySoa querySrv queryTlsa queryTxt";
const TTL_S = 30;
/** Node's own number for servers that are changed while one of them is asked. */
const PENDING = -1000;
const DNS_PORT = 53;
const LOOPBACK = "127.0.0.1";

type Query = (question: Question, host: string) => number;

/** What a resolver has for a connection to its servers. */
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

/** Node's resolvers begin with a channel to real servers. It is never asked, and says what is wrong with addresses. */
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

/** The functions of a module that are those of its default resolver, and the class of that. */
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
