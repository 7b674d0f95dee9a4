/** The numeric settings that CONFIG SET changes on one node, with their defaults. */
export const TUNABLES = {
  /** Beyond this many tracked keys, the oldest are invalidated. 0 means no limit. */
  "tracking-table-max-keys": 1_000_000,
  // Hashes and sets have only one encoding here. These settings affect only the name that OBJECT ENCODING
  // reports.
  "hash-max-listpack-entries": 512,
  "hash-max-listpack-value": 64,
  "set-max-intset-entries": 512,
};

export type Tunables = typeof TUNABLES;

/**
 * Looks up a setting by name, also accepting the "ziplist" names from before Redis 7. Returns null if it is
 * unknown.
 */
export function tunableOf(name: string): keyof Tunables | null {
  const present = name.replace("ziplist", "listpack");
  return Object.hasOwn(TUNABLES, present) ? (present as keyof Tunables) : null;
}
