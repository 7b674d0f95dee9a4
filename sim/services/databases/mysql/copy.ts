/** Copies a MySQL or MariaDB database as SQL. The schema comes from `SHOW CREATE`. */
import { isUtf8 } from "node:buffer";
import { groupBy } from "../../../engine/kernel/collections.ts";
import type { LiveConnection } from "../live/connection.ts";
import type { Peer } from "../live/peer.ts";
import type { OpenRows, Rows } from "../live/read-rows.ts";
import { forLogin, type Source } from "../live/source.ts";
import { quoted } from "./client.ts";
import { connectMysql, type Select } from "./live-login.ts";
import { END_OF_STATEMENT } from "./load-copy.ts";
import { encodingOf, fingerprintOf, IS_PERIOD, TABLE_TYPES } from "./rows.ts";
import { mysqlProfile } from "./settings.ts";

const SESSION = [
  "set names utf8mb4, sql_mode = '', time_zone = '+00:00', lock_wait_timeout = 5, sql_quote_show_create = 1",
  // Without `stats_expiry = 0`, MySQL would report table sizes that are up to a day old.
  "set autocommit = 1 /*!80000 , information_schema_stats_expiry = 0 */",
  "set session transaction isolation level repeatable read, read only",
  "start transaction with consistent snapshot",
];
/** Lists the tables, with sequences first, since column defaults refer to them. */
const TABLES = `select table_name, table_type, data_length from information_schema.tables
  where table_schema = database() order by table_type <> 'SEQUENCE', table_name`;
const COLUMNS = `select table_name, column_name, data_type from information_schema.columns
  where table_schema = database() and extra not regexp '(VIRTUAL|STORED) GENERATED' order by ordinal_position`;
const ROUTINES =
  "select routine_type, routine_name from information_schema.routines where routine_schema = database() order by 1, 2";
const TRIGGERS =
  "select 'TRIGGER', trigger_name from information_schema.triggers where trigger_schema = database() order by action_order, 2";
const BINARY = /binary|blob|^bit$|^geom|point|linestring|polygon|vector/;
const NUMBER = /^(?:(?:tiny|small|medium|big)?int|decimal|float|double|year)$/;
/**
 * SQL modes to drop: MySQL lacks NO_AUTO_CREATE_USER, and MariaDB's ONLY_FULL_GROUP_BY rejects queries that
 * MySQL's accepts.
 */
const UNPORTABLE_MODES = new Set(["NO_AUTO_CREATE_USER", "ONLY_FULL_GROUP_BY"]);
const ESCAPES: Readonly<Record<string, string>> = {
  "\0": "\\0",
  "\n": "\\n",
  "\r": "\\r",
  "'": "''",
  "\\": "\\\\",
};
const STATEMENT_LENGTH = 2 ** 19;

const portable = (modes: string): string =>
  modes
    .split(",")
    .filter((mode) => !UNPORTABLE_MODES.has(mode))
    .join(",");
/** Removes DEFINER clauses, because the simulated server does not have the recorded users. */
const withoutDefiner = (sql: string): string => sql.replace(/ DEFINER=([`"]).*?\1(?:@\1.*?\1)?(?= )/, "");

export async function openSource(connection: LiveConnection, recorded: Peer): Promise<Source> {
  const { database } = connection.peer;
  if (database === undefined) throw new Error("its URL names no database");
  const select = await connectMysql(connection);
  const [[modes = "", lowerCase] = []] = await select("select @@sql_mode, @@lower_case_table_names");
  const profile = await mysqlProfile((sql) => select(sql).catch(() => []));
  const server = forLogin(profile, connection.peer.user === recorded.user);
  // Check that the database exists, since the program may be about to create it.
  const found = await select(
    `select 1 from information_schema.schemata where lower(schema_name) = lower(convert(${hexOf(Buffer.from(database))} using utf8))`,
  );
  if (found.length === 0)
    return {
      tables: () => Promise.resolve([]),
      copy: (target) => Promise.resolve(target.begin({ database, server })),
    };
  for (const sql of [`use ${quoted(database)}`, ...SESSION]) await select(sql);
  const tables = (await select(TABLES)).map(([name = "", type, bytes]) => ({
    name,
    bytes: Number(bytes),
    isView: type === "VIEW",
  }));
  return {
    tables: () =>
      Promise.resolve(tables.filter(({ isView }) => !isView).map(({ name, bytes }) => ({ name, bytes }))),
    async copy(target) {
      const write = (sql: string): void => target.write(`${sql}${END_OF_STATEMENT}`);
      const show = async (kind: string, name: string): Promise<string[]> =>
        (await select(`show create ${kind} ${quoted(name)}`))[0] as string[];
      async function copyPrograms(list: string): Promise<void> {
        for (const [kind = "", name = ""] of await select(list)) {
          const [, itsModes = "", sql = ""] = await show(kind, name);
          if (sql === "")
            throw new Error(
              `this user may not see the ${kind.toLowerCase()} ${name}. Set CACHE_SIM_MYSQL_LOGIN to USER:PASSWORD of root`,
            );
          write(`SET sql_mode = '${portable(itsModes)}'`);
          write(withoutDefiner(sql));
        }
      }
      target.begin({
        database,
        server,
        config: { sql_mode: portable(modes), ...(lowerCase !== "0" && { lower_case_table_names: 1 }) },
      });
      write((await show("database if not exists", database))[1] as string);
      write(`USE ${quoted(database)}`);
      write(
        "SET foreign_key_checks = 0, time_zone = '+00:00', sql_mode = 'NO_AUTO_VALUE_ON_ZERO,ALLOW_INVALID_DATES'",
      );
      const columns = await select(COLUMNS);
      for (const { name, isView } of tables) {
        write(withoutDefiner((await show("table", name))[1] as string));
        if (!isView && !target.isLeftOut(name, `${database}.${name}`))
          await copyRows(
            select,
            name,
            columns.filter(([table]) => table === name),
            write,
          );
      }
      await copyPrograms(ROUTINES);
      await copyPrograms(TRIGGERS);
    },
  };
}

async function copyRows(
  select: Select,
  table: string,
  columns: readonly string[][],
  write: (sql: string) => void,
): Promise<void> {
  const names = columns.map(([, name = ""]) => quoted(name));
  const literals = columns.map(([, , type = ""]) => {
    if (BINARY.test(type)) return hexOf;
    return NUMBER.test(type) ? String : textOf;
  });
  // Convert floats to doubles, since MySQL prints a float with only six digits.
  const cells = names.map((name, index) => (columns[index]?.[2] === "float" ? `${name} + 0e0` : name));
  let values = "";
  function flush(): void {
    if (values !== "") write(`INSERT INTO ${quoted(table)} (${names.join(", ")}) VALUES ${values.slice(1)}`);
    values = "";
  }
  await select(`select ${cells.join(", ")} from ${quoted(table)}`, (row) => {
    values += `,(${row.map((cell, index) => (cell === null ? "NULL" : literals[index]?.(cell))).join(",")})`;
    if (values.length > STATEMENT_LENGTH) flush();
  });
  flush();
}

const hexOf = (cell: Buffer): string => `x'${cell.toString("hex")}'`;
const textOf = (cell: Buffer): string =>
  isUtf8(cell)
    ? `'${cell.toString().replaceAll(/[\0\n\r'\\]/g, (character) => ESCAPES[character] as string)}'`
    : hexOf(cell);

const COLUMN_TYPES = `select table_name, column_name, concat(data_type, ' ', ifnull(collation_name, ''))
  from information_schema.columns where table_schema = database() and not (${IS_PERIOD}) order by ordinal_position`;

export const openRows: OpenRows = async (connection, marks, isLeftOut) => {
  const select = await connectMysql(connection);
  const { database = "" } = connection.peer;
  await select(
    "set names utf8mb4, sql_mode = '', time_zone = '+00:00', lock_wait_timeout = 1, autocommit = 1",
  );
  // Read uncommitted data, to see fixtures that a test holds in an open transaction.
  await select("set session transaction isolation level read uncommitted, read only");
  await select(`use ${quoted(database)}`);
  let columns = new Map<string | undefined, string[][]>();
  return async () => {
    const tables = (await select("show full tables")).flatMap(([name = "", type = ""]) =>
      Object.values(TABLE_TYPES).includes(type) && !isLeftOut(name, `${database}.${name}`) ? name : [],
    );
    if (tables.some((name) => !columns.has(name)))
      columns = groupBy(await select(COLUMN_TYPES), ([table]) => table);
    const columnsOf = (table: string) =>
      (columns.get(table) ?? []).map(([, name = "", type = ""]) => ({ name, ...encodingOf(type) }));
    const queries = tables.map((table) => `${fingerprintOf(quoted(table), columnsOf(table))} as f`);
    const [fingerprints = []] = tables.length === 0 ? [] : await select(`select ${queries.join()}`);
    const rows: Rows = new Map(tables.map((table) => [table, null]));
    for (const [at, table] of tables.entries()) {
      if (marks.get(table) === fingerprints[at]) continue;
      const cells = columnsOf(table).map((column) => column.select(quoted(column.name)));
      const texts: string[] = [];
      await select(`select ${cells.join()} from ${quoted(table)}`, (row) =>
        texts.push(JSON.stringify(row.map((cell) => cell && String(cell)))),
      );
      rows.set(table, texts);
      marks.set(table, fingerprints[at] ?? "");
    }
    return rows;
  };
};
