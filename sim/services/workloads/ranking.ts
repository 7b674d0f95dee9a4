/** Orders items by several criteria, or by their dependencies. */

/** The criteria of one candidate, the most important first. False is less than true. */
export type Rank = readonly (number | boolean)[];

export const compareRanks = (a: Rank, b: Rank): number =>
  a.map((each, at) => Number(each) - Number(b[at] ?? 0)).find(Boolean) ?? 0;

/** Returns the items with the lowest rank first. Items of equal rank keep their order. */
export function sortedBy<Item>(items: readonly Item[], rankOf: (item: Item) => Rank): Item[] {
  return items
    .map((item) => ({ item, rank: rankOf(item) }))
    .sort((a, b) => compareRanks(a.rank, b.rank))
    .map(({ item }) => item);
}

/** Returns the items and all that they depend on, each after its dependencies. */
export function inDependencyOrder<Item>(
  items: readonly Item[],
  dependenciesOf: (item: Item) => Item[],
): Item[] {
  const seen = new Set<Item>();
  function visit(item: Item): Item[] {
    if (seen.has(item)) return [];
    seen.add(item);
    return [...dependenciesOf(item).flatMap(visit), item];
  }
  return items.flatMap(visit);
}
