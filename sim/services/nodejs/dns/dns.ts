/**
 * `node:dns` for a simulated program. It resolves machine names, and lookups take virtual time and can fail.
 */
import dns from "node:dns";
import { isIP } from "node:net";
import { promisify } from "node:util";
import { changedModule } from "../changed-module.ts";
import { type ProgramInstance, runningInstance } from "../program-instance.ts";
import { lookupError } from "../net/system-errors.ts";
import { type Replacement, replaceMethod } from "../replacement.ts";
import { createResolving, lookUpHost } from "./resolver.ts";
import { createServiceLookup } from "./service.ts";

interface LookupOptions {
  readonly family?: number | "IPv4" | "IPv6";
  readonly all?: boolean;
}

type Callback = (error: Error | null, address?: unknown, family?: number) => void;

const isName = (host: unknown): boolean => typeof host === "string" && host !== "" && isIP(host) === 0;

/** Implements `dns.lookup` on the simulated machine. */
function lookup(instance: ProgramInstance, host: string, ...rest: readonly unknown[]): void {
  const callback = rest.at(-1) as Callback;
  if (!isName(host) || typeof callback !== "function") {
    Reflect.apply(realLookup, dns, [host, ...rest]);
    return;
  }
  // Let Node validate the options and throw its usual errors. Looking up an IP address sends no real query.
  Reflect.apply(realLookup, dns, ["127.0.0.1", ...rest.slice(0, -1), () => {}]);
  const [given] = rest;
  const options: LookupOptions = typeof given === "number" ? { family: given } : { ...(given as object) };
  const { family, all = false } = options;
  lookUpHost(instance, host, (problem, addresses) => {
    const failure = problem ?? (family === 6 || family === "IPv6" ? "ENOTFOUND" : null);
    const found = addresses.map((address) => ({ address, family: 4 }));
    if (failure !== null) callback(lookupError("getaddrinfo", failure, host));
    else if (all) callback(null, found);
    else callback(null, found[0]?.address, found[0]?.family);
  });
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
      // A program may have patched `dns.lookup`, and Node's internal code must then call the patched
      // function.
      else (modules.get(instance)?.lookup ?? ownLookupOf(instance))(...args);
    }, original);
  }),
];

export function createDns(instance: ProgramInstance): typeof dns {
  const ownLookup = ownLookupOf(instance);

  function lookupLater(host: string, options?: LookupOptions): Promise<unknown> {
    const checked = Reflect.apply(dns.promises.lookup, dns.promises, [
      isName(host) ? "127.0.0.1" : host,
      options,
    ]);
    if (!isName(host)) return checked;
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

  const { lookupService, lookupServiceLater } = createServiceLookup(instance);
  const { callbacks, promises: resolving } = createResolving(instance);
  const promises = changedModule(dns.promises, {
    ...resolving,
    ...orders,
    lookup: lookupLater,
    lookupService: lookupServiceLater,
  });
  Object.defineProperty(ownLookup, promisify.custom, { value: lookupLater });
  Object.defineProperty(lookupService, promisify.custom, { value: lookupServiceLater });
  const module = changedModule(dns, { ...callbacks, ...orders, lookup: ownLookup, lookupService, promises });
  modules.set(instance, module as unknown as { readonly lookup: Lookup });
  return module;
}
