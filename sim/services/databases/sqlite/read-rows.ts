/** Reads all rows of a SQLite database for a recorded test. */
import type { RowReading, Rows } from "../live/read-rows.ts";
import type { IsLeftOut } from "../live/source.ts";
import { quotedName } from "../sql/quoting.ts";

export function* sqliteRows(marks: Map<string, string>, isLeftOut: IsLeftOut): RowReading {
  const all = new Map([
    [
      SQLITE_SCHEMA,
      yield "select name, sql from sqlite_master where sql is not null and substr(name, 1, 7) <> 'sqlite_'",
    ],
  ]);
  const tables =
    yield `select t.name, (select json_group_array(name) from pragma_table_xinfo(t.name)) as list from (${SQLITE_TABLES}) t`;
  for (const [table = "", columns = ""] of tables.filter(([name = ""]) => !isLeftOut(name))) {
    const cells = (JSON.parse(columns) as string[]).map((name, at) => `quote(${quotedName(name)}) as c${at}`);
    all.set(table, yield `select ${cells.join()} from ${quotedName(table)}`);
  }
  const rows: Rows = new Map();
  for (const [table, cells] of all) {
    const texts = cells.map((each) => JSON.stringify(each));
    rows.set(table, marks.get(table) === texts.join() ? null : texts);
    marks.set(table, texts.join());
  }
  return rows;
}

/**
 * The pseudo-table that holds each SQLite definition's name and SQL. It is needed because tests often build
 * an in-memory schema.
 */
export const SQLITE_SCHEMA = "sqlite_master";
export const SQLITE_TABLES = `select name from pragma_table_list
  where schema = 'main' and type = 'table' and substr(name, 1, 7) <> 'sqlite_' order by name`;
