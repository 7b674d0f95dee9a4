/** The numeric settings that CONFIG SET changes on one node, with their defaults. */
export const TUNABLES = {
  /** Beyond so many tracked keys, the oldest are invalidated; 0 for no limit. */
  "tracking-table-max-keys": 1_000_000,
  // Collections have one encoding here. These decide only what OBJECT ENCODING calls it.
  "hash-max-listpack-entries": 512,
  "hash-max-listpack-value": 64,
  "set-max-intset-entries": 512,
};

export type Tunables = typeof TUNABLES;

/** Also by its name before Redis 7. Null if there is none. */
export function tunableOf(name: string): keyof Tunables | null {
  const present = name.replace("ziplist", "listpack");
  return Object.hasOwn(TUNABLES, present) ? (present as keyof Tunables) : null;
}
