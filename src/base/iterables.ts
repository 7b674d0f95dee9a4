/**
 * Generator functions, kept at module level. V8 gives a generator that is declared inside a function its own
 * hidden class, which keeps the whole scope alive until the next full garbage collection.
 */

/** Yields the items unchanged, calling `visit` with each as it is consumed. */
export function* tapped<Item>(items: Iterable<Item>, visit: (item: Item) => void): Generator<Item> {
  for (const item of items) {
    visit(item);
    yield item;
  }
}

/**
 * Appends an item and returns the list. Saves memory for one-item lists, since `push` on an empty array
 * allocates 17 slots.
 */
export function appended<Item>(list: Item[], item: Item): Item[] {
  if (list.length === 0) return [item];
  list.push(item);
  return list;
}
