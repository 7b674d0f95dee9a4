/**
 * The values set on one context. There are usually one or two, so they form a linked list, newest first,
 * which becomes a map if it grows. Lookups and updates take O(1).
 */
export type OwnValues = OwnValue | Map<string, OwnValue>;

export interface OwnValue {
  readonly key: string;
  value: unknown;
  readonly older: OwnValue | undefined;
  /** The length of the list from this node on. */
  readonly length: number;
}

/** A longer list is slower to search than a map. */
const LIST_LENGTH_MAX = 8;

export function findOwn(own: OwnValues | undefined, key: string): OwnValue | undefined {
  if (own instanceof Map) return own.get(key);
  let found = own;
  while (found !== undefined && found.key !== key) found = found.older;
  return found;
}

/** Sets a value, and returns the collection to use from now on. */
export function setOwn(own: OwnValues | undefined, key: string, value: unknown): OwnValues {
  const found = findOwn(own, key);
  if (found !== undefined) {
    found.value = value;
    return own as OwnValues;
  }
  if (own instanceof Map) return own.set(key, { key, value, older: undefined, length: 1 });
  const added: OwnValue = { key, value, older: own, length: (own?.length ?? 0) + 1 };
  return added.length <= LIST_LENGTH_MAX ? added : new Map(listOwn(added).map((each) => [each.key, each]));
}

/** Returns the values in the order in which they were first set. */
export function listOwn(own: OwnValues | undefined): OwnValue[] {
  if (own instanceof Map) return [...own.values()];
  const all: OwnValue[] = [];
  for (let each = own; each !== undefined; each = each.older) all.push(each);
  return all.reverse();
}
