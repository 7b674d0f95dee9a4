/** `node:dns` for a simulated program. It resolves machine names, and lookups take virtual time and can fail. */
import { AsyncResource } from "node:async_hooks";
import dns from "node:dns";
import { isIP } from "node:net";
import { promisify } from "node:util";
import type { SocketProblem, SocketsPort } from "../../../engine/world/sockets/port.ts";
import { changedModule } from "../changed-module.ts";
import { type ProgramInstance, runningInstance } from "../program-instance.ts";
import { statusOf } from "../net/system-errors.ts";
import { type Replacement, replaceMethod } from "../replacement.ts";
import { createResolving } from "./resolver.ts";
import { createServiceLookup } from "./service.ts";

interface LookupOptions {
  readonly family?: number | "IPv4" | "IPv6";
  readonly all?: boolean;
}

type Callback = (error: Error | null, address?: unknown, family?: number) => void;

const nothing = (): void => {};

/** Implements `dns.lookup` on the simulated machine. */
function lookup(instance: ProgramInstance, host: string, ...rest: readonly unknown[]): void {
  const callback = rest.at(-1) as Callback;
  const isName = typeof host === "string" && host !== "" && isIP(host) === 0;
  if (!isName || typeof callback !== "function") {
    Reflect.apply(realLookup, dns, [host, ...rest]);
    return;
  }
  // Let Node validate the options and throw its usual errors. Looking up an IP address sends no real query.
  Reflect.apply(realLookup, dns, ["127.0.0.1", ...rest.slice(0, -1), nothing]);
  const [given] = rest;
  const options: LookupOptions =
    typeof given === "number" ? { family: given } : typeof given === "object" ? { ...given } : {};
  const { family, all = false } = options;
  ask(instance, host, (problem, addresses) => {
    const failure = problem ?? (family === 6 || family === "IPv6" ? "ENOTFOUND" : null);
    const found = addresses.map((address) => ({ address, family: 4 }));
    if (failure !== null) callback(lookupError(failure, host));
    else if (all) callback(null, found);
    else callback(null, found[0]?.address, found[0]?.family);
  });
}

/** Looks up a host name in the simulated network, and keeps the program from exiting until the callback has run. */
function ask(instance: ProgramInstance, host: string, callback: Parameters<SocketsPort["lookup"]>[1]): void {
  const context = new AsyncResource("GETADDRINFOREQWRAP");
  instance.hold(1, "GetAddrInfoReqWrap");
  instance.machine.sockets.lookup(host, (problem, addresses) => {
    instance.enter(() => {
      instance.hold(-1, "GetAddrInfoReqWrap");
      callback(problem, addresses);
    }, context);
  });
}

function lookupError(code: SocketProblem, hostname: string): Error {
  const syscall = "getaddrinfo";
  const error = new Error(`${syscall} ${code} ${hostname}`);
  return Object.assign(error, { errno: statusOf(code), code, syscall, hostname });
}

const realLookup = dns.lookup;

type Lookup = (...args: unknown[]) => object;

const modules = new WeakMap<ProgramInstance, { readonly lookup: Lookup }>();

const ownLookupOf =
  (instance: ProgramInstance): Lookup =>
  (host, ...rest) => {
    lookup(instance, host as string, ...rest);
    return {};
  };

export const dnsReplacements: readonly Replacement[] = [
  replaceMethod(dns, "lookup", (original: (...args: unknown[]) => void) => {
    return Object.assign((...args: unknown[]): void => {
      const instance = runningInstance();
      if (instance === null) Reflect.apply(original, dns, args);
      // A program may have patched `dns.lookup`, and Node's internal code must then call the patched function.
      else (modules.get(instance)?.lookup ?? ownLookupOf(instance))(...args);
    }, original);
  }),
];

export function createDns(instance: ProgramInstance): typeof dns {
  const ownLookup = ownLookupOf(instance);

  function lookupLater(host: string, options?: LookupOptions): Promise<unknown> {
    const isName = typeof host === "string" && host !== "" && isIP(host) === 0;
    const checked = Reflect.apply(dns.promises.lookup, dns.promises, [isName ? "127.0.0.1" : host, options]);
    if (!isName) return checked;
    return new Promise((resolve, reject) => {
      lookup(instance, host, options, (error: Error | null, address: unknown, family: number) => {
        if (error !== null) reject(error);
        else resolve(options?.all === true ? address : { address, family });
      });
    });
  }

  /** Simulated machines have only IPv4 addresses, so the result order is stored but has no effect. */
  let order = "verbatim" as ReturnType<typeof dns.getDefaultResultOrder>;
  const orders = {
    getDefaultResultOrder: () => order,
    setDefaultResultOrder(wanted: typeof order): void {
      const before = dns.getDefaultResultOrder();
      dns.setDefaultResultOrder(wanted);
      dns.setDefaultResultOrder(before);
      order = wanted;
    },
  };

  const nameOf = (address: string): string | null => instance.machine.sockets.nameOf?.(address) ?? null;
  const { lookupService, lookupServiceLater } = createServiceLookup(nameOf);
  const { callbacks, promises: resolving } = createResolving(
    (host, callback) => ask(instance, host, callback),
    nameOf,
  );
  const promises = changedModule(dns.promises, {
    ...resolving,
    ...orders,
    lookup: lookupLater,
    lookupService: lookupServiceLater,
  });
  const parts = { lookup: ownLookup, lookupService: withPromise(lookupService, lookupServiceLater) };
  withPromise(ownLookup, lookupLater);
  const module = changedModule(dns, { ...callbacks, ...orders, ...parts, promises });
  modules.set(instance, module as unknown as { readonly lookup: Lookup });
  return module;
}

/** Makes `util.promisify` of the first argument return the second. */
function withPromise<T extends object>(work: T, later: object): T {
  return Object.defineProperty(work, promisify.custom, { value: later });
}
