/**
 * Makes the simulator's replacements for functions of Node.js look like the originals. Libraries depend on
 * details that an arrow function lacks: they choose a calling convention by `length`, write
 * `new Buffer.allocUnsafe(8)`, or use `os.hostname` as a string.
 */
import { promisify } from "node:util";
import { memoized } from "../../engine/kernel/collections.ts";
import { succeeds } from "../../engine/kernel/try-or.ts";

type Callable = (this: unknown, ...args: unknown[]) => unknown;

/**
 * A replacement that is exported in several places, such as `setTimeout`, must be the same function in all of
 * them.
 */
const facades = new WeakMap<Callable, { readonly original: Callable; readonly facade: Callable }>();
const constructors = new WeakMap<Callable, boolean>();

const isConstructor = (work: Callable): boolean => succeeds(() => Reflect.construct(Object, [], work));

/** Applies `likeOriginal` to each function among the own properties of an object, in place. */
export function likeOriginals<T extends object>(own: T, original: object, keys = Reflect.ownKeys(own)): T {
  for (const key of keys) {
    const value: unknown = Object.getOwnPropertyDescriptor(own, key)?.value;
    if (typeof value !== "function" || key === "constructor") continue;
    const alike = likeOriginal(value, Reflect.get(original, key));
    if (alike !== value) Reflect.defineProperty(own, key, { value: alike });
  }
  return own;
}

/**
 * Returns a function that behaves like `given`, but matches the original's name, length and support for
 * `new`.
 */
export function likeOriginal<T>(given: T, real: unknown): T {
  if (typeof given !== "function" || typeof real !== "function" || given === real) return given;
  const [own, original] = [given as Callable, real as Callable];
  const known = facades.get(own);
  if (known?.original === original) return known.facade as T;
  const hasPrototype = Object.hasOwn(own, "prototype");
  const acceptsNew = memoized(constructors, original, () => isConstructor(original));
  // A class must keep its identity, because its instances refer to it.
  const isClass = hasPrototype && /^[A-Z]/.test(original.name);
  const facade = isClass ? own : createFacade(own, original, acceptsNew);
  for (const key of ["name", "length"] as const)
    if (facade[key] !== original[key]) Object.defineProperty(facade, key, { value: original[key] });
  if (isClass && own.prototype !== original.prototype)
    likeOriginals(own.prototype as object, original.prototype as object);
  facades.set(own, { original, facade });
  return facade as T;
}

function createFacade(own: Callable, original: Callable, acceptsNew: boolean): Callable {
  function constructible(this: unknown, ...args: unknown[]): unknown {
    return Reflect.apply(own, this, args);
  }
  const hasPrototype = acceptsNew && Object.hasOwn(original, "prototype");
  const target = hasPrototype ? constructible : acceptsNew ? constructible.bind(null) : () => {};
  for (const key of Reflect.ownKeys(own)) {
    if (key === "name" || key === "length" || key === "prototype") continue;
    const property = Object.getOwnPropertyDescriptor(own, key) as PropertyDescriptor;
    if (typeof property.value === "function")
      property.value = likeOriginal<unknown>(property.value, Reflect.get(original, key));
    Object.defineProperty(target, key, property);
  }
  if (Symbol.toPrimitive in original) Reflect.set(target, Symbol.toPrimitive, () => own());
  // Call the replacement through built-in functions only. A JavaScript wrapper would add a frame to each
  // stack trace, and so push a line of the program out of the ten frames that V8 keeps.
  const apply = Function.prototype.call.bind(Function.prototype.apply.bind(own));
  const facade = new Proxy(target, { apply });
  // If `util.promisify` returns the original function unchanged, make it do the same for the replacement.
  if (Reflect.get(original, promisify.custom) === original) Reflect.set(target, promisify.custom, facade);
  return facade;
}
