import { parseEnv } from "node:util";
import { fsOf, type ProgramInstance } from "../program-instance.ts";
import { pack, type Transfers, unpack } from "../workers/ports.ts";

export type Environment = Record<string, string | undefined>;

/** Converts a value to a string. Like the real `process.env`, it throws for a symbol. */
const textOf = (value: unknown): string => "".concat(value as string);

/** `process.env` for one program instance. It converts every assigned value to a string. */
export function createEnvironment(values: Readonly<Record<string, string>>): Environment {
  return new Proxy<Environment>(
    { ...values },
    {
      set: (all, name, value) => Reflect.set(all, textOf(name), textOf(value)),
      defineProperty(all, name, property) {
        const { value, configurable, writable, enumerable } = property;
        const isPlain = configurable === true && writable === true && enumerable === true;
        // Let Node throw its own error for an unsupported property descriptor.
        if (!isPlain) Object.defineProperty(process.env, name, property);
        return Reflect.defineProperty(all, name, { ...property, value: textOf(value) });
      },
    },
  );
}

/**
 * `structuredClone` for one program instance. Node's version rejects proxies, and the simulated `process.env`
 * is a proxy.
 */
export function createStructuredClone(instance: ProgramInstance): typeof structuredClone {
  return new Proxy(structuredClone, {
    apply: (clone, self, given: unknown[]): unknown =>
      (given[1] as { readonly transfer?: unknown } | undefined)?.transfer !== undefined
        ? unpack(instance, pack(given[0], given[1] as Transfers))
        : Reflect.apply(clone, self, given[0] === instance.env ? given.with(0, { ...instance.env }) : given),
  });
}

/** `process.loadEnvFile` for one program instance. It does not overwrite existing variables. */
export function createLoadEnvFile(instance: ProgramInstance) {
  return function loadEnvFile(path: string | URL | Buffer = ".env"): void {
    const found = parseEnv(fsOf(instance).readFileSync(path, "utf8"));
    for (const [name, value] of Object.entries(found)) instance.env[name] ??= value;
  };
}
