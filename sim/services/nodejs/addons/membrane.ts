/**
 * Copies an addon's exports for one program. Every copied function, class and method calls the addon through
 * an interceptor (`Gate`).
 */
import { likeOriginal } from "../like-original.ts";
import type { Native } from "./native-call.ts";

export type Gate = (name: string, call: Native, args: readonly unknown[]) => unknown;

const isObject = (value: unknown): value is object => typeof value === "object" && value !== null;

export function copyExports(exports: unknown, gate: Gate): unknown {
  const copies = new Map<unknown, object>();

  function copy(value: unknown, name: string): unknown {
    if (copies.has(value)) return copies.get(value);
    if (typeof value === "function") return copyFunction(value as Native, name);
    return isObject(value) && Object.getPrototypeOf(value) === Object.prototype ? fill({}, value) : value;
  }

  function fill(own: object, original: object): object {
    copies.set(original, own);
    for (const key of Reflect.ownKeys(original)) {
      if (typeof own === "function" && ["prototype", "arguments", "caller"].includes(key as string)) continue;
      const property = Object.getOwnPropertyDescriptor(original, key) as PropertyDescriptor;
      if ("value" in property) property.value = copy(property.value, String(key));
      Object.defineProperty(own, key, property);
    }
    return own;
  }

  function copyFunction(native: Native, name: string): object {
    function own(this: unknown, ...args: unknown[]): unknown {
      const target = new.target as Native | undefined;
      const call: Native = (...given) =>
        target ? Reflect.construct(native, given, target) : native.apply(this, given);
      const result = gate(name, call, args);
      return result instanceof Promise ? result.then(adopt) : adopt(result);
    }
    fill(own, native);
    const prototype: unknown = native.prototype;
    if (isObject(prototype)) own.prototype = fill(Object.create(prototype) as object, prototype);
    // A native function without a prototype rejects `new`, so its copy must too.
    else copies.set(native, likeOriginal(own, native));
    return copies.get(native) as object;
  }

  /** If the addon returns an instance of one of its classes, gives it the prototype of the copied class. */
  function adopt(value: unknown): unknown {
    const prototype = isObject(value) ? copies.get(Object.getPrototypeOf(value)) : undefined;
    if (prototype !== undefined) Object.setPrototypeOf(value, prototype);
    return value;
  }

  return copy(exports, "default");
}
