/**
 * Properties whose values are created when they are first read.
 *
 * A getter in an object literal would do the same, at a price: V8 allocates it in the old generation, where
 * it keeps the whole run alive until the next full garbage collection. Here all objects share one getter.
 */

/**
 * Returns a function that adds the enumerable property `name` to an object. Each read of the property calls
 * `read`.
 */
export function lazyProperty<Name extends string>(
  name: Name,
): <Target extends object, Value>(
  target: Target,
  read: () => Value,
) => Target & Readonly<Record<Name, Value>> {
  const reader = Symbol(name);
  const getter: PropertyDescriptor = {
    enumerable: true,
    configurable: true,
    get(this: { readonly [reader]: () => unknown }): unknown {
      return this[reader]();
    },
  };
  return <Target extends object, Value>(target: Target, read: () => Value) => {
    Object.defineProperty(target, reader, { value: read });
    return Object.defineProperty(target, name, getter) as Target & Readonly<Record<Name, Value>>;
  };
}
