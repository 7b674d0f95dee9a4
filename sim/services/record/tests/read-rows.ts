/** Reads all rows of a PostgreSQL or SQLite database. The generators only yield SQL, so they work on our connection or a test's. */
import { SQLITE_SCHEMA, SQLITE_TABLES } from "../../stores/stored-state.ts";
import { quoted } from "../../databases/postgres/wire.ts";
import type { IsLeftOut } from "../../databases/live/source.ts";

export type Rows = Map<string, string[] | null>;
export type RowReading = Generator<string, Rows, string[][]>;

const POSTGRES_TABLES = `select format('%I.%I', nspname, c.relname), nspname, root.relname, c.relfilenode
  from pg_class c join pg_namespace n on n.oid = relnamespace join pg_class root on root.oid = coalesce(pg_partition_root(c.oid), c.oid)
  where c.relkind = 'r' and nspname !~ '^pg_' and nspname <> 'information_schema'
    and has_schema_privilege(n.oid, 'usage') and has_table_privilege(c.oid, 'select')
    and not exists (select from pg_depend where classid = 'pg_class'::regclass and objid = c.oid and deptype = 'e')`;

/** Reads the rows of all changed tables. `marks` holds each table's fingerprint from the last read. */
export function* postgresRows(marks: Map<string, string>, isLeftOut: IsLeftOut): RowReading {
  const tables = (yield POSTGRES_TABLES).filter(
    ([, schema, name = ""]) => !isLeftOut(name, `${schema}.${name}`),
  );
  // Fingerprint each table. Any write changes a row's `ctid`, `xmin` or `cmin`.
  const now = yield tables
    .map(
      ([table = "", , , file]) =>
        `select ${quoted(table)}, concat(${file}, ' ', sum(hashtextextended(concat(xmin, ctid, cmin), 0))) from only ${table};`,
    )
    .join("");
  const changed = now.filter(([table = "", mark]) => marks.get(table) !== mark);
  const texts =
    changed.length === 0
      ? []
      : yield changed
          .map(([table]) => `select to_json(array(select (x.*)::text from only ${table} x));`)
          .join("");
  const rows: Rows = new Map(now.map(([table = ""]) => [table, null]));
  changed.forEach(([table = "", mark = ""], at) => {
    marks.set(table, mark);
    rows.set(table, JSON.parse(texts[at]?.[0] ?? "") as string[]);
  });
  return rows;
}

const identifier = (name: string): string => `"${name.replaceAll('"', '""')}"`;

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
    const cells = (JSON.parse(columns) as string[]).map((name, at) => `quote(${identifier(name)}) as c${at}`);
    all.set(table, yield `select ${cells.join()} from ${identifier(table)}`);
  }
  const rows: Rows = new Map();
  for (const [table, cells] of all) {
    const texts = cells.map((each) => JSON.stringify(each));
    rows.set(table, marks.get(table) === texts.join() ? null : texts);
    marks.set(table, texts.join());
  }
  return rows;
}

export function readNow(reading: RowReading, select: (sql: string) => string[][]): Rows {
  for (let step = reading.next(); ; step = reading.next(select(step.value))) if (step.done) return step.value;
}

export async function readLater(
  reading: RowReading,
  select: (sql: string) => Promise<string[][]>,
): Promise<Rows> {
  for (let step = reading.next(); ; step = reading.next(await select(step.value)))
    if (step.done) return step.value;
}
