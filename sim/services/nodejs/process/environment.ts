import type fs from "node:fs";
import { parseEnv } from "node:util";
import type { ProgramInstance } from "../program-instance.ts";
import { pack, type Transfers, unpack } from "../workers/ports.ts";

export type Environment = Record<string, string | undefined>;

/** It fails for a symbol, as it has to. */
const textOf = (value: unknown): string => "".concat(value as string);

/** `process.env` of one instance. It holds texts only, and makes one of whatever it is given. */
export function createEnvironment(values: Readonly<Record<string, string>>): Environment {
  return new Proxy<Environment>(
    { ...values },
    {
      set: (all, name, value) => Reflect.set(all, textOf(name), textOf(value)),
      defineProperty(all, name, property) {
        const { value, configurable, writable, enumerable } = property;
        const isPlain = configurable === true && writable === true && enumerable === true;
        // Node says what is wrong, in its own words.
        if (!isPlain) Object.defineProperty(process.env, name, property);
        return Reflect.defineProperty(all, name, { ...property, value: textOf(value) });
      },
    },
  );
}

/** `structuredClone` of one instance. Node's own takes no proxy, which `process.env` is here. */
export function createStructuredClone(instance: ProgramInstance): typeof structuredClone {
  return new Proxy(structuredClone, {
    apply: (clone, self, given: unknown[]): unknown =>
      (given[1] as { readonly transfer?: unknown } | undefined)?.transfer !== undefined
        ? unpack(instance, pack(given[0], given[1] as Transfers))
        : Reflect.apply(clone, self, given[0] === instance.env ? given.with(0, { ...instance.env }) : given),
  });
}

/** `process.loadEnvFile` of one instance. What is there already stays as it is. */
export function createLoadEnvFile(instance: ProgramInstance, files: () => typeof fs) {
  return function loadEnvFile(path: string | URL | Buffer = ".env"): void {
    const found = parseEnv(files().readFileSync(path, "utf8"));
    for (const [name, value] of Object.entries(found)) instance.env[name] ??= value;
  };
}
