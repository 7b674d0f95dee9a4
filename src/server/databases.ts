/** Redis's databases as namespaces of the cache. Database 0 is the keys that are in no namespace. */

export function namespaceOf(database: number): string | undefined {
  return database === 0 ? undefined : `db${database}`;
}

/** Null for a namespace of a program that embeds the cache. */
export function databaseOf(namespace: string | undefined): number | null {
  if (namespace === undefined) return 0;
  const number = /^db(\d+)$/.exec(namespace)?.[1];
  return number === undefined ? null : Number(number);
}
