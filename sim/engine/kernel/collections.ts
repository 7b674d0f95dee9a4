/** Helpers for lists and maps that Node.js 20 lacks. */

export function pushTo<Key, Item>(lists: Map<Key, Item[]>, key: Key, item: Item): void {
  if (lists.get(key)?.push(item) === undefined) lists.set(key, [item]);
}

/** Groups items by key, in the order of each key's first item. Items whose key is null are left out. */
export function groupBy<Item, Key>(
  items: Iterable<Item>,
  keyOf: (item: Item) => Key | null,
): Map<Key, [Item, ...Item[]]> {
  const groups = new Map<Key, [Item, ...Item[]]>();
  for (const item of items) {
    const key = keyOf(item);
    if (key !== null) pushTo<Key, Item>(groups, key, item);
  }
  return groups;
}

/** How often each item occurs, in the order of first occurrence. */
export function countEach<Item>(items: Iterable<Item>): Map<Item, number> {
  const counts = new Map<Item, number>();
  for (const item of items) counts.set(item, (counts.get(item) ?? 0) + 1);
  return counts;
}

/** Returns the items and all that `nextOf` leads to from them, in breadth-first order. */
export function reachableFrom<Item>(items: Iterable<Item>, nextOf: (item: Item) => Iterable<Item>): Item[] {
  const reached = new Set(items);
  for (const item of reached) for (const next of nextOf(item)) reached.add(next);
  return [...reached];
}

export function sumOf<Item>(items: readonly Item[], amountOf: (item: Item) => number): number {
  return items.reduce((sum, item) => sum + amountOf(item), 0);
}

export type Mutable<T> = { -readonly [Field in keyof T]: T[Field] };

/** Orders by UTF-16 code units, whatever the locale. */
export function compareTexts(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0;
}

/**
 * Merges two lists that are sorted by a unique key. Two items with the same key are replaced by the result of
 * `join`.
 */
export function mergeByKey<Item>(
  a: readonly Item[],
  b: readonly Item[],
  keyOf: (item: Item) => string | number,
  join: (x: Item, y: Item) => Item,
): readonly Item[] {
  if (a.length === 0) return b;
  if (b.length === 0) return a;
  const merged = new Map(a.map((item) => [keyOf(item), item]));
  for (const item of b) {
    const key = keyOf(item);
    const other = merged.get(key);
    merged.set(key, other === undefined ? item : join(other, item));
  }
  return [...merged].sort(([x], [y]) => (x < y ? -1 : 1)).map(([, item]) => item);
}

export function without<T extends object, Field extends keyof T>(
  object: T,
  ...fields: Field[]
): Omit<T, Field> {
  return Object.fromEntries(
    Object.entries(object).filter(([name]) => !fields.includes(name as Field)),
  ) as Omit<T, Field>;
}

export function memoized<Key, Value>(
  known: { get(key: Key): Value | undefined; set(key: Key, value: Value): unknown },
  key: Key,
  create: () => NoInfer<Value>,
): Value {
  let value = known.get(key);
  if (value === undefined) known.set(key, (value = create()));
  return value;
}

/** Counts by binary search the items that pass a test. They must all come before those that fail it. */
export function countWhile<Item>(items: readonly Item[], passes: (item: Item) => boolean): number {
  let [low, high] = [0, items.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (passes(items[middle] as Item)) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** Computes a quantile with the nearest-rank method. NaN if there are no values. */
export function quantile(values: readonly number[], share: number): number {
  return values.toSorted((a, b) => a - b)[Math.ceil(share * values.length) - 1] ?? Number.NaN;
}
