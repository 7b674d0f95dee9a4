/** Maps a Redis database to a cache namespace. Database 0 holds the keys that have no namespace. */

export function namespaceOf(database: number): string | undefined {
  return database === 0 ? undefined : `db${database}`;
}

/**
 * Maps a namespace to its Redis database. Returns null for other namespaces, which belong to an embedding
 * program.
 */
export function databaseOf(namespace: string | undefined): number | null {
  if (namespace === undefined) return 0;
  const number = /^db(\d+)$/.exec(namespace)?.[1];
  return number === undefined ? null : Number(number);
}
