/** `node:tls` for a simulated program. It is Node's real module, with separate defaults for each program. */
import tls from "node:tls";
import { changedModule } from "../changed-module.ts";
import type { ProgramInstance } from "../program-instance.ts";
import { usualAuthorities } from "./public-authority.ts";

/**
 * The exports of `node:tls` that a program may overwrite, and that Node reads from the real module on each
 * use.
 */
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
  // Use a getter, because creating the certificates takes milliseconds and few programs read them.
  Object.defineProperty(module, "rootCertificates", { get: usualAuthorities, enumerable: true });
  modules.set(instance, module);
  return module;
}

/** Runs `work` with the program's TLS defaults temporarily copied into the real `node:tls`. */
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
