/**
 * PostgreSQL does not list custom settings such as `app.tenant`, so we collect their names from the code that
 * sets or reads them.
 */
import { readOrEmpty } from "../../../engine/files/read-or-empty.ts";
import type { PostgresClient } from "./live-client.ts";

const USE = /\b(?:current_setting\s*\(\s*\\?'|show\s+)([a-z_]\w*(?:\.[a-z_]\w*)+)/gi;
const DEFINITIONS = `select body from (select prosrc from pg_proc
    union all select concat(qual, ' ', with_check) from pg_policies
    union all select pg_get_expr(adbin, adrelid) from pg_attrdef
    union all select pg_get_constraintdef(oid) from pg_constraint where contype = 'c'
    union all select definition from pg_views where schemaname not in ('pg_catalog', 'information_schema')) found (body)
  where body ~* 'current_setting'`;
const CONFIGURED = `select name from pg_settings where source <> 'default' and context = 'user'
  union select split_part(unnest(setconfig), '=', 1) from pg_db_role_setting`;
const MAY_READ_FILES = `select has_table_privilege('pg_file_settings', 'select')
  and has_function_privilege('pg_show_all_file_settings()', 'execute')`;

/** @param code the source files that the service loaded */
export async function customSettingNames(client: PostgresClient, code: readonly string[]): Promise<string[]> {
  const column = async (sql: string): Promise<string[]> => (await client.select(sql)).flat();
  const own = code.filter((file) => !/[\\/]node_modules[\\/]/.test(file));
  // Tolerate missing files, since a module loader may have removed its temporary file.
  const texts = [...(await column(DEFINITIONS)), ...own.map(readOrEmpty)];
  const found = [
    ...texts.flatMap((text) => [...text.matchAll(USE)].map(([, name = ""]) => name)),
    ...(await column(CONFIGURED)),
    ...((await column(MAY_READ_FILES))[0] === "t" ? await column("select name from pg_file_settings") : []),
  ];
  return [...new Set(found.filter((name) => name.includes(".")).map((name) => name.toLowerCase()))];
}
