import { PURE_USES } from "./real-world.ts";

/**
 * Wraps a function or value through which code can reach the real world. The guard behaves like the original,
 * but first calls the alarm if one is set.
 */
export interface Guard {
  install(): void;
  /** Restores the original, unless other code has replaced the guard meanwhile. */
  remove(): void;
}

/**
 * Called when guarded code is used, and throws to forbid the use.
 *
 * @param isModule true for functions of Node's own modules, which Node itself may be calling
 */
export type Alarm = (what: string, isModule: boolean) => void;

let alarm: Alarm | null = null;

/** Sets or clears the alarm. This is cheap enough to call whenever events start or stop. */
export function setAlarm(next: Alarm | null): void {
  alarm = next;
}

/** Whether simulated code is running, as opposed to other work of the process while a run yields. */
export const isAlarmSet = (): boolean => alarm !== null;

type Substitute = (...args: never[]) => unknown;

/** A substitute returns this to decline a call, which then triggers the alarm. */
export const FORBIDDEN = Symbol("forbidden");

/** Replacements that guards use instead of calling the alarm, keyed by names such as `Date.now`. */
export interface Substitutes {
  readonly functions: Readonly<Partial<Record<string, Substitute>>>;
  /** Supplies the arguments for constructors that are called without any, such as `new Date`. */
  readonly defaultArguments: Readonly<Partial<Record<string, () => unknown[]>>>;
  /** Replacements for values that are guarded against reading. */
  readonly values: Readonly<Record<string, unknown>>;
  /** Matches the names for which the original may be used. */
  readonly allowed: RegExp;
}

let substitutes: Substitutes | null = null;

/** Sets the replacements for guarded functions. They apply only while an alarm is set. */
export function setSubstitutes(next: Substitutes | null): void {
  substitutes = next;
}

const activeSubstitutes = (): Substitutes | null => (alarm === null ? null : substitutes);

let substituteDepth = 0;

export const isSubstituting = (): boolean => substituteDepth > 0 || activeSubstitutes() !== null;

/** Runs code of the simulator or of Node.js with the guards disabled. */
export function unguarded<T>(work: () => T): T {
  const before = alarm;
  alarm = null;
  try {
    return work();
  } finally {
    alarm = before;
  }
}

/**
 * Calls a replacement function with the guards disabled, so that it may call the original, for example to
 * validate arguments. In a stack trace, the frame above this function is the guard, and the next one is the
 * guarded code.
 */
export function callSubstitute(substitute: Substitute, args: unknown[]): unknown {
  substituteDepth++;
  try {
    return unguarded(() => substitute(...(args as never[])));
  } finally {
    substituteDepth--;
  }
}

const ORIGINAL = Symbol("original");

/** The function behind a guard, or the function itself if it is not a guard. */
export function originalOf(value: object): object {
  return (value as { [ORIGINAL]?: object })[ORIGINAL] ?? value;
}

function raise(what: string, isModule: boolean): void {
  if (alarm === null) return;
  if (substitutes === null) alarm(what, isModule);
  // Treat WebAssembly like Node's own modules, because Node compiles its HTTP parser when a script first uses
  // a class such as `Headers`.
  else if (!substitutes.allowed.test(what)) alarm(what, isModule || what.startsWith("WebAssembly."));
}

type Holder = Record<string, unknown>;

/** Guards a function, a class, or an object with all its members. */
export function guardUse(owner: object | null, property: string, what: string): Guard {
  return guardProperty(owner, property, (original) => {
    if ("value" in original) {
      const value = original.value as object;
      return { ...original, value: guardProxy(what, value, () => value) };
    }
    // Node loads some globals lazily through a getter. Guarding them must not trigger the load.
    const value = guardProxy(
      what,
      function lazy() {},
      () => unguarded(() => read(original, globalThis) as object),
    );
    return {
      ...original,
      get(this: unknown) {
        return alarm === null ? read(original, this) : value;
      },
    };
  });
}

export function guardReading(owner: object | null, property: string, what: string): Guard {
  return guardProperty(owner, property, (original) => ({
    configurable: true,
    enumerable: original.enumerable ?? false,
    get(this: unknown) {
      const value = activeSubstitutes()?.values[what];
      if (value !== undefined) return value;
      raise(what, false);
      return read(original, this);
    },
  }));
}

function read(property: PropertyDescriptor, self: unknown): unknown {
  return "value" in property ? property.value : property.get?.call(self);
}

export function guardModule(name: string, forbidden: RegExp): Guard {
  const module = process.getBuiltinModule(`node:${name}`) as Holder;
  const names = Object.entries(Object.getOwnPropertyDescriptors(module))
    .filter(([property, { value, writable }]) => {
      return typeof value === "function" && writable === true && forbidden.test(property);
    })
    .map(([property]) => property);
  const proxies: object[] = [];
  const originals: unknown[] = [];
  return {
    install() {
      names.forEach((property, index) => {
        const original = module[property] as object;
        if (original !== originals[index]) {
          originals[index] = original;
          proxies[index] = guardProxy(`${name}.${property}`, original, () => original, true);
        }
        module[property] = proxies[index];
      });
    },
    remove() {
      names.forEach((property, index) => {
        if (module[property] === proxies[index]) module[property] = originals[index];
      });
    },
  };
}

const nothing: Guard = { install() {}, remove() {} };

/** @param guarded builds the descriptor that replaces the original while the guard is installed */
function guardProperty(
  owner: object | null,
  property: string,
  guarded: (original: PropertyDescriptor) => PropertyDescriptor,
): Guard {
  const holder = holderOf(owner, property);
  if (holder === null) return nothing;
  let original: PropertyDescriptor | undefined;
  let replacement: PropertyDescriptor = {};
  let isInstalled = false;
  return {
    install() {
      const found = Object.getOwnPropertyDescriptor(holder, property);
      // The property does not exist, or a test has switched it off.
      if (found === undefined || (!("get" in found) && isNothing(found.value))) return;
      if (original === undefined || !isSame(found, original)) {
        original = found;
        replacement = guarded(found);
      }
      isInstalled = true;
      place(holder, property, found, replacement);
    },
    remove() {
      const found = Object.getOwnPropertyDescriptor(holder, property);
      if (!isInstalled || original === undefined) return;
      isInstalled = false;
      if (found !== undefined && isSame(found, replacement)) place(holder, property, found, original);
    },
  };
}

function isNothing(value: unknown): boolean {
  return value === undefined || value === null;
}

function isSame(a: PropertyDescriptor, b: PropertyDescriptor): boolean {
  return a.value === b.value && a.get === b.get;
}

/**
 * Replaces a property. Where possible it assigns the value, which is several times faster than defining it
 * and keeps compiled code valid.
 */
function place(holder: Holder, property: string, from: PropertyDescriptor, to: PropertyDescriptor): void {
  if (from.writable === true && to.writable === true) holder[property] = to.value;
  else Object.defineProperty(holder, property, to);
}

/** The object that has the property as its own: the owner or one of its prototypes. */
function holderOf(owner: object | null, property: string): Holder | null {
  let holder = owner;
  while (holder !== null && !Object.hasOwn(holder, property)) {
    holder = Object.getPrototypeOf(holder) as object | null;
  }
  return holder as Holder | null;
}

/** Properties that code reads only to find out the type of a value, and that trigger no alarm. */
const HARMLESS: ReadonlySet<PropertyKey> = new Set<PropertyKey>([
  "prototype",
  "constructor",
  "name",
  "length",
  Symbol.hasInstance,
  Symbol.toStringTag,
]);

/**
 * Creates the proxy that guards a function, class or object.
 *
 * @param target the original, or a value of the same type
 * @param resolve returns the original
 */
function guardProxy(what: string, target: object, resolve: () => object, isModule = false): object {
  const proxy: object = new Proxy(target, {
    apply(_target, self, args) {
      const substitute = activeSubstitutes()?.functions[what];
      const result = substitute === undefined ? FORBIDDEN : callSubstitute(substitute, args);
      if (result !== FORBIDDEN) return result;
      if (PURE_USES[what]?.(args) !== true) raise(what, isModule);
      return Reflect.apply(resolve() as () => unknown, self, args);
    },
    construct(_target, given: unknown[], newTarget) {
      const args =
        given.length > 0 ? given : (activeSubstitutes()?.defaultArguments[`new ${what}`]?.() ?? given);
      if (PURE_USES[`new ${what}`]?.(args) !== true) raise(`new ${what}`, isModule);
      const original = resolve() as new () => object;
      return Reflect.construct(original, args, newTarget === proxy ? original : newTarget) as object;
    },
    get(_target, property) {
      const original = resolve();
      if (property === ORIGINAL) return originalOf(original);
      const member = `${what}.${String(property)}`;
      if (Object.hasOwn(PURE_USES, member) || activeSubstitutes()?.functions[member] !== undefined) {
        const method = Reflect.get(original, property, original) as object;
        return guardProxy(member, method, () => method);
      }
      if (!HARMLESS.has(property) && activeSubstitutes()?.functions[what] === undefined)
        raise(member, isModule);
      return Reflect.get(original, property, original) as unknown;
    },
  });
  return proxy;
}
