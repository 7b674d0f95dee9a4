import { memoized } from "../../engine/kernel/collections.ts";
import { likeOriginals } from "./like-original.ts";

/**
 * A module's properties, split into plain values that object spread can copy and others that need
 * `defineProperty`.
 */
interface Template {
  readonly values: object;
  readonly others: Readonly<Record<PropertyKey, PropertyDescriptor>>;
}

/**
 * Each module's properties are analyzed only once, because that is slow and each program copies about twenty
 * modules.
 */
const templates = new WeakMap<object, Template>();

function templateOf(module: object): Template {
  const values: Record<PropertyKey, unknown> = {};
  const others: Record<PropertyKey, PropertyDescriptor> = {};
  for (const name of Reflect.ownKeys(module)) {
    const property = Object.getOwnPropertyDescriptor(module, name) as PropertyDescriptor;
    if (property.enumerable === true && property.writable === true) values[name] = property.value;
    else others[name] = { ...property, configurable: true };
  }
  return { values, others };
}

/**
 * Copies a built-in module and overrides the members in `parts`. Every member is an own property of the copy,
 * because named imports only find own properties.
 */
export function changedModule<T extends object>(module: T, parts: Readonly<Record<string, unknown>>): T {
  const { values, others } = memoized(templates, module, () => templateOf(module));
  const own: object = { ...values };
  for (const name of Reflect.ownKeys(others)) {
    if (!Object.hasOwn(parts, name)) Object.defineProperty(own, name, others[name] as PropertyDescriptor);
  }
  for (const [name, value] of Object.entries(parts)) {
    const enumerable = others[name]?.enumerable ?? true;
    Object.defineProperty(own, name, { value, writable: true, enumerable, configurable: true });
  }
  return likeOriginals(own as T, module, Object.keys(parts));
}
