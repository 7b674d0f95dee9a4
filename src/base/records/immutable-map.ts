/**
 * A base class that makes its subclass an Immutable.js `Map`, which is the public type of the state's
 * records. That library derives all its methods from `get`, `set`, `remove` and three internal ones, so this
 * file depends on its exact version. Bulk methods such as `filter` and `withMutations` take O(size) and
 * return an ordinary `Map`.
 */
import { Map, Seq } from "immutable";

interface Listed {
  pairs(): Iterable<[unknown, unknown]>;
}

/**
 * A stand-in for the constructor of the library's immutable `Map`, which returns a shared empty map and so
 * cannot be extended.
 */
function Base(): void {}

/** Calls the library's implementation on an equivalent collection. */
function delegate(name: string, equivalent: (map: Listed) => object) {
  return function (this: Listed, ...parameters: unknown[]): unknown {
    const target = equivalent(this);
    return Reflect.apply(Reflect.get(target, name) as () => unknown, target, parameters);
  };
}

Base.prototype = Object.assign(Object.create(Object.getPrototypeOf(Map()) as object) as object, {
  clear: () => Map(),
  wasAltered: () => false,
  asImmutable(): unknown {
    return this;
  },
  __ensureOwner: delegate("__ensureOwner", (map) => Map(map.pairs())),
  __iterator: delegate("__iterator", (map) => Seq.Keyed(map.pairs())),
  __iterate(
    this: Listed,
    visit: (value: unknown, key: unknown, map: unknown) => unknown,
    isReverse = false,
  ): number {
    let count = 0;
    for (const [key, value] of isReverse ? [...this.pairs()].toReversed() : this.pairs()) {
      count++;
      if (visit(value, key, this) === false) break;
    }
    return count;
  },
});

/**
 * A subclass implements `size`, `get`, `set`, `remove`, `delete` and `pairs`. The inherited methods have no
 * types here: see `RecordMap`.
 */
export const ImmutableMap = Base as unknown as new () => object;
