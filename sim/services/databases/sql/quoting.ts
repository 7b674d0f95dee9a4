/** Standard SQL quoting, as PostgreSQL and SQLite use it. */

export const quotedName = (name: string): string => `"${name.replaceAll('"', '""')}"`;

export function quoted(text: string): string {
  return `'${text.replaceAll("'", "''")}'`;
}
