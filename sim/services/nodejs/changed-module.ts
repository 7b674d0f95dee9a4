import { likeOriginals } from "./like-original.ts";

/** What a module is copied from: all that is simply there, and what has to be defined one by one. */
interface Template {
  readonly values: object;
  readonly others: Readonly<Record<PropertyKey, PropertyDescriptor>>;
}

/** Making one takes much longer than copying it, and each instance copies some twenty modules. */
const templates = new WeakMap<object, Template>();

function templateOf(module: object): Template {
  let template = templates.get(module);
  if (template !== undefined) return template;
  const values: Record<PropertyKey, unknown> = {};
  const others: Record<PropertyKey, PropertyDescriptor> = {};
  for (const name of Reflect.ownKeys(module)) {
    const property = Object.getOwnPropertyDescriptor(module, name) as PropertyDescriptor;
    if (property.enumerable === true && property.writable === true) values[name] = property.value;
    else others[name] = { ...property, configurable: true };
  }
  templates.set(module, (template = { values, others }));
  return template;
}

/**
 * A module that comes with Node, with some parts of an instance's own. All parts are properties of the copy itself: whoever imports
 * them by name looks for these.
 */
export function changedModule<T extends object>(module: T, parts: Readonly<Record<string, unknown>>): T {
  const { values, others } = templateOf(module);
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
