/** `node:tls` of one instance: Node's own, with defaults that no other machine shares. */
import tls from "node:tls";
import { changedModule } from "../changed-module.ts";
import type { ProgramInstance } from "../program-instance.ts";
import { usualAuthorities } from "./public-authority.ts";

/** A program may put others in their place, and Node looks for them in its own module each time. */
const DEFAULTS = [
  "checkServerIdentity",
  "createSecureContext",
  "DEFAULT_CIPHERS",
  "DEFAULT_ECDH_CURVE",
  "DEFAULT_MIN_VERSION",
  "DEFAULT_MAX_VERSION",
] as const;

const modules = new WeakMap<ProgramInstance, typeof tls>();

export function createTls(instance: ProgramInstance): typeof tls {
  const module = changedModule(tls, {});
  // Making them takes some milliseconds, and few programs look.
  Object.defineProperty(module, "rootCertificates", { get: usualAuthorities, enumerable: true });
  modules.set(instance, module);
  return module;
}

/** Does a piece of work of Node's own with the defaults of an instance. */
export function withDefaults<T>(instance: ProgramInstance, work: () => T): T {
  const own = modules.get(instance);
  if (own === undefined) return work();
  const before = defaultsOf(tls);
  Object.assign(tls, defaultsOf(own));
  try {
    return work();
  } finally {
    Object.assign(tls, before);
  }
}

function defaultsOf(module: typeof tls): Partial<typeof tls> {
  return Object.fromEntries(DEFAULTS.map((name) => [name, module[name]]));
}
