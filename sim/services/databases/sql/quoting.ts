/** Standard SQL quoting, as PostgreSQL and SQLite use it. */

export const quotedName = (name: string): string => `"${name.replaceAll('"', '""')}"`;

/** Quotes text as a SQL string literal. */
export function quoted(text: string): string {
  return `'${text.replaceAll("'", "''")}'`;
}
