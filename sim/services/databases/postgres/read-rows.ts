/** Reads all rows of a PostgreSQL database for a recorded test. */
import type { RowReading, Rows } from "../live/read-rows.ts";
import type { IsLeftOut } from "../live/source.ts";
import { quoted } from "../sql/quoting.ts";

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

/** Fixed output formats, so that the text of a PostgreSQL row does not depend on the session's settings. */
export const POSTGRES_FORMATS = `set local timezone = 'UTC'; set local datestyle = 'ISO, MDY'; set local intervalstyle = 'postgres';
  set local extra_float_digits = 3; set local bytea_output = 'hex';`;
