/**
 * Copies a PostgreSQL database as an SQL dump. `pg_dump` writes the schema, and we stream the rows between
 * its two sections.
 */
import { isSensitive } from "../../backends/settings/profile.ts";
import type { LiveConnection } from "../live/connection.ts";
import { loginVariable, type Peer } from "../live/peer.ts";
import { type OpenRows, readLater } from "../live/read-rows.ts";
import type { Source, Target } from "../live/source.ts";
import { customSettingNames } from "./custom-settings.ts";
import { connectPostgres, type PostgresClient, TIMEOUTS } from "./live-client.ts";
import { POSTGRES_FORMATS, postgresRows } from "./read-rows.ts";
import { postgresProfile } from "./settings.ts";

const OWN_SCHEMA = "n.nspname !~ '^pg_' and n.nspname <> 'information_schema'";
/**
 * Selects the user's relations. An extension's tables hold user data only if they are listed in `extconfig`.
 */
const RELATIONS = `pg_class c join pg_namespace n on n.oid = c.relnamespace and ${OWN_SCHEMA}
  left join pg_extension e on c.oid = any(e.extconfig)
  where (e.oid is not null or not exists
    (select from pg_depend where classid = 'pg_class'::regclass and objid = c.oid and deptype = 'e'))`;
const NAME = "format('%I.%I', n.nspname, c.relname)";
const may = (test: string): string => `(has_schema_privilege(n.oid, 'usage') and ${test})`;

/** Lists the tables. For a partition, it also returns the names of its ancestors, starting with the root. */
const TABLES = `select ${NAME},
    (with recursive above (oid, depth) as
        (select c.oid, 0 union all select inhparent, depth + 1 from pg_inherits, above where inhrelid = above.oid and c.relispartition)
      select json_agg(array[s.nspname, t.relname] order by depth desc)
      from above join pg_class t on t.oid = above.oid join pg_namespace s on s.oid = t.relnamespace),
    pg_table_size(c.oid),
    (select string_agg(quote_ident(attname), ', ' order by attnum) from pg_attribute a
      where attrelid = c.oid and attnum > 0 and not attisdropped and coalesce(to_json(a) ->> 'attgenerated', '') = ''),
    e.extcondition[array_position(e.extconfig, c.oid)],
    ${may("has_table_privilege(c.oid, 'select')")},
    row_security_active(c.oid)
  from ${RELATIONS} and c.relkind = 'r' order by 1`;

/**
 * Generates `setval` calls. A sequence that the user cannot read continues after its column's largest value.
 */
const SEQUENCES = `select case
    when ${may("has_sequence_privilege(c.oid, 'select')")} then
      format('select format(%L, %L, last_value, is_called) from %s', 'SELECT pg_catalog.setval(%L, %s, %L);', ${NAME}, ${NAME})
    else (select format('select %L', format('SELECT pg_catalog.setval(%L, max(%I)) FROM %s;', ${NAME}, attname, attrelid::regclass))
      from pg_depend join pg_attribute on (attrelid, attnum) = (refobjid, refobjsubid)
      where classid = 'pg_class'::regclass and objid = c.oid and deptype in ('a', 'i') limit 1) end
  from ${RELATIONS} and c.relkind = 'S' order by ${NAME}`;

const ROLES = `select format('CREATE ROLE %I %s;', rolname, concat_ws(' ', case when rolsuper then 'SUPERUSER' end,
      case when rolcanlogin then 'LOGIN' end, case when rolbypassrls then 'BYPASSRLS' end, case when not rolinherit then 'NOINHERIT' end,
      case when rolcreatedb then 'CREATEDB' end, case when rolcreaterole then 'CREATEROLE' end, 'CONNECTION LIMIT ' || rolconnlimit))
    from pg_roles where rolname !~ '^pg_' and rolname <> 'postgres'
  union all select format('GRANT %s TO %s;', roleid::regrole, member::regrole)
    from pg_auth_members where pg_get_userbyid(member) !~ '^pg_|^postgres$'
  union all select format('ALTER DATABASE postgres OWNER TO %s;', datdba::regrole) from pg_database where datname = current_database()`;
const RESTRICTED_ROLES = `select rolname from pg_roles
  where rolcanlogin and not rolsuper and rolname <> 'postgres'`;
/**
 * Generates the `GRANT` statements that `pg_dump` omits: those on the database, and the default ones on the
 * schema `public`.
 */
const GRANTS = `select 'REVOKE TEMPORARY ON DATABASE postgres FROM PUBLIC;'
  union all select format('GRANT %s ON %s TO %s;', privilege_type, object, case grantee when 0 then 'PUBLIC' else grantee::regrole::text end)
    from (select 'DATABASE postgres', coalesce(datacl, acldefault('d', datdba)) from pg_database where datname = current_database()
      union all select 'SCHEMA public', nspacl from pg_namespace where nspname = 'public') found (object, acl), aclexplode(acl)`;
/**
 * Queries the settings that the program's sessions start with. `$user` is expanded, since the simulated user
 * has another name.
 */
const settingsFor = (user: string): string => `select distinct on (name) name, value,
    format('ALTER DATABASE postgres SET %I TO %s;', name, case when name = 'search_path' and value <> ''
      then replace(value, '"$user"', case when to_regnamespace(quote_ident(login)) is null then '"$user"' else quote_ident(login) end)
      else quote_literal(value) end)
  from (select convert_from('\\x${Buffer.from(user).toString("hex")}', 'UTF8') login) recorded, lateral (
    select split_part(pair, '=', 1), substr(pair, strpos(pair, '=') + 1), (setrole <> 0)::int * 2 + (setdatabase <> 0)::int
      from pg_db_role_setting, unnest(setconfig) pair
      where (setrole = 0 or pg_get_userbyid(setrole) = login)
        and setdatabase in (0, (select oid from pg_database where datname = current_database()))
    union all select name, reset_val, -1 from pg_settings where name in ('search_path', 'TimeZone', 'DateStyle', 'IntervalStyle',
      'default_transaction_isolation', 'default_text_search_config')) found (name, value, rank)
  where name !~ '_preload_libraries$|^log_|^role$' order by name, rank desc`;
/**
 * Queries the database's locale. Returns no row if it sorts by bytes, as some systems do whatever the
 * locale's name.
 */
const LOCALE = `select coalesce(to_json(d) ->> 'datlocale', to_json(d) ->> 'daticulocale', datcollate)
  from pg_database d where datname = current_database() and 'a' < 'B'`;
const LARGE_OBJECTS = `copy (select format('SELECT pg_catalog.lo_from_bytea(%s, decode(%L, ''hex''));', oid, encode(lo_get(oid), 'hex'))
    || format(' ALTER LARGE OBJECT %s OWNER TO %s;', oid, lomowner::regrole)
  from pg_largeobject_metadata where pg_has_role(lomowner, 'usage')) to stdout`;
const PG_DUMP = [
  "--encoding=UTF8",
  ...["tablespaces", "publications", "subscriptions", "security-labels", "toast-compression", "comments"].map(
    (each) => `--no-${each}`,
  ),
];

export async function openSource(connection: LiveConnection, recorded: Peer): Promise<Source> {
  const client = await connectPostgres(connection);
  // All later settings end with this transaction, so none leak into a session that a pooler hands to other
  // clients.
  await client.select(`begin isolation level repeatable read, read only; ${TIMEOUTS}; set search_path = ''`);
  const tables = (await client.select(TABLES)).map(tableOf);
  return {
    tables() {
      const sizes = new Map<string, number>();
      for (const { title, bytes } of tables) sizes.set(title, (sizes.get(title) ?? 0) + bytes);
      return Promise.resolve([...sizes].map(([name, bytes]) => ({ name, bytes })));
    },
    copy: (target) => copy(client, recorded, tables, target),
  };
}

function tableOf([
  name = "",
  above = "",
  bytes,
  columns = "",
  condition = "",
  isReadable,
  isFiltered,
]: string[]) {
  const pairs = JSON.parse(above) as [[string, string], ...[string, string][]];
  const [[schema, table]] = pairs;
  return {
    name,
    title: schema === "public" ? table : `${schema}.${table}`,
    names: pairs.flatMap((pair) => (pair[0] === "public" ? [pair.join("."), pair[1]] : [pair.join(".")])),
    bytes: Number(bytes),
    columns,
    condition,
    isReadable: isReadable === "t",
    isFiltered: isFiltered === "t",
  };
}

type Table = ReturnType<typeof tableOf>;

const titlesOf = (tables: readonly Table[]): string =>
  [...new Set(tables.map(({ title }) => title))].join(", ");

async function copy(
  client: PostgresClient,
  peer: Peer,
  tables: readonly Table[],
  target: Target,
): Promise<void> {
  const column = async (sql: string): Promise<string[]> => (await client.select(sql)).flat();
  const writeLines = async (sql: string): Promise<void> =>
    target.write(`${(await column(sql)).join("\n")}\n`);
  const wanted = tables.filter(({ names }) => !target.isLeftOut(...names));
  const [readable, closed] = [true, false].map((is) =>
    wanted.filter(({ isReadable }) => isReadable === is),
  ) as [Table[], Table[]];
  const filtered = readable.filter(({ isFiltered }) => isFiltered);
  if (filtered.length > 0)
    throw new Error(
      `row-level security hides rows of ${titlesOf(filtered)} from this user. ` +
        `Set ${loginVariable(peer)} to USER:PASSWORD of a user who can see all rows, such as a superuser, or leave these tables out`,
    );
  const { user = "postgres" } = peer;
  const defaults = (await client.select(settingsFor(user))).filter(
    ([name = "", value = ""]) => !isSensitive(name, value),
  );
  const custom = await customSettingNames(client, target.code);
  const profile = await postgresProfile((sql) => client.select(sql), {
    role: user,
    custom,
    column: "reset_val",
  });
  // Omit settings that the dump sets as role defaults. This session's values may differ if it uses another
  // login.
  const others = Object.entries(profile.settings).filter(([name]) => !defaults.some(([set]) => set === name));
  target.begin({
    user,
    server: { ...profile, settings: Object.fromEntries(others) },
    database: peer.database,
    restrictedRoles: await column(RESTRICTED_ROLES),
    locale: (await column(LOCALE))[0],
    notes:
      closed.length === 0
        ? []
        : [`the recorded user may not read ${titlesOf(closed)}, so these tables are empty in the copy`],
  });
  await writeLines(ROLES);
  const [before = "", after = ""] = await client.pgDump(
    ["pre-data", "post-data"].map((section) => [...PG_DUMP, `--section=${section}`]),
  );
  target.write(before);
  for (const { name, columns, condition } of readable) {
    target.write(`COPY ${name} ${columns === "" ? "" : `(${columns}) `}FROM stdin;\n`);
    await client.select(`copy (select ${columns} from only ${name} ${condition}) to stdout`, target.write);
    target.write("\\.\n");
  }
  for (const sql of await column(SEQUENCES)) if (sql !== "") await writeLines(sql);
  await client.select(LARGE_OBJECTS, target.write);
  target.write(after);
  await writeLines(GRANTS);
  target.write(defaults.map(([, , statement]) => `${statement}\n`).join(""));
}

export const openRows: OpenRows = async (connection, marks, isLeftOut) => {
  const client = await connectPostgres(connection);
  return async () => {
    // The short lock timeout makes us give up before deadlock detection could abort a test's transaction.
    await client.select(
      `begin isolation level repeatable read, read only; set local lock_timeout = 300; ${POSTGRES_FORMATS}`,
    );
    const rows = await readLater(postgresRows(marks, isLeftOut), (sql) => client.select(sql));
    await client.select("rollback");
    return rows;
  };
};
