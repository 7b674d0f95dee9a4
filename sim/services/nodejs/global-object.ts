/**
 * Creates `globalThis` for a simulated program. It has Node's globals, but none that the simulator or a test
 * runner added. Properties that the program adds also work as bare names, as in
 * `global.log = ...; log("hello")`.
 */
import { runInNewContext } from "node:vm";
import { nodeSources } from "./internals.ts";
import { activeIsolation } from "./isolation/isolation.ts";
import { type ProgramInstance, runningInstance } from "./program-instance.ts";
import { SCOPED_NAMES } from "./program/scope.ts";
import type { GlobalObject } from "./program/module-access.ts";
import { type Replacement, replaceProperty } from "./replacement.ts";
import { WEB_CLASSES } from "./web/web.ts";

type Properties = Readonly<Record<PropertyKey, PropertyDescriptor>>;

const real = globalThis as unknown as GlobalObject;

/** Matches the internal Node source files that define globals. */
const NAMING = /^internal\/(?:bootstrap\/|process\/pre_execution$)/;

const OF_LANGUAGE: ReadonlySet<string> = new Set(
  runInNewContext("Object.getOwnPropertyNames(globalThis)") as string[],
);

/** Returns the property descriptors of the globals that JavaScript and Node define. */
function readTemplate(): Properties {
  const texts = Object.entries(nodeSources()).flatMap(([name, text]) => (NAMING.test(name) ? [text] : []));
  // Since Node 22, native code defines `DOMException`, so these sources do not name it.
  const words = new Set(texts.join("\n").match(/(?<=['.])[A-Za-z]\w*\b/g)).add("DOMException");
  const names = Object.getOwnPropertyNames(real).filter((name) => OF_LANGUAGE.has(name) || words.has(name));
  const found = [...names, Symbol.toStringTag].map((name) => {
    const property = Object.getOwnPropertyDescriptor(real, name);
    // Replace Node's setters, which would write to the real global object.
    const accessor = property?.get && lazily(name, property.get.bind(real));
    return [name, { ...property, ...accessor, configurable: true }];
  });
  return Object.fromEntries(found) as Properties;
}

const properties = readTemplate();

/** Returns a property descriptor that calls `make` on each read, until the property is overwritten. */
export function lazily(name: PropertyKey, make: () => unknown): PropertyDescriptor {
  return {
    get: make,
    set(this: object, value: unknown) {
      Object.defineProperty(this, name, { value, writable: true, configurable: true });
    },
  };
}

const objects = new WeakMap<ProgramInstance, GlobalObject>();

export const globalObjectOf = (instance: ProgramInstance): object | undefined => objects.get(instance);

/**
 * Returns an accessor for the real `globalThis` that forwards one global variable to the running program's
 * global object.
 */
function forwarding(name: string): PropertyDescriptor {
  const running = (): GlobalObject | undefined => objects.get(runningInstance() as ProgramInstance);
  return {
    get: (): unknown => (running() ?? (Object.create(null, properties) as GlobalObject))[name],
    set: (value: unknown) => void Reflect.set(running() ?? {}, name, value),
    configurable: true,
  };
}

/**
 * Web classes such as `Response` take milliseconds to create, so they are looked up on use instead of being
 * passed to every module.
 */
export const webClassReplacements: readonly Replacement[] = WEB_CLASSES.map((name) =>
  replaceProperty(real, name, forwarding(name)),
);

/**
 * @param own the globals that differ for each program, which may be lazy accessors
 * @param replaced called when the program overwrites one of `SCOPED_NAMES`
 */
export function createGlobalObject(
  instance: ProgramInstance,
  own: Properties,
  replaced: () => void,
): GlobalObject {
  const changed = Object.entries(own).map(([name, property]) => {
    const enumerable = properties[name]?.enumerable ?? false;
    return [name, { ...property, enumerable, configurable: true }] as const;
  });
  const object = Object.create(Object.prototype, {
    ...properties,
    ...Object.fromEntries(changed),
  }) as GlobalObject;
  objects.set(instance, object);
  return new Proxy(object, {
    defineProperty(_, name, property) {
      if (!Reflect.defineProperty(object, name, property)) return false;
      // Do not forward Vitest's globals. The outer Vitest reads them from real timers, which can fire while a
      // program is running.
      if (typeof name === "symbol" || name.startsWith("__vitest")) return true;
      if (SCOPED_NAMES.includes(name)) replaced();
      // Like any patch of a shared object, this property is visible only while this program is running.
      else if (!OF_LANGUAGE.has(name) && activeIsolation() !== null)
        Reflect.defineProperty(real, name, forwarding(name));
      return true;
    },
  });
}
