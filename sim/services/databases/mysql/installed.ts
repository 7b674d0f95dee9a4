/** Runs the host's installed MariaDB or MySQL in the simulator. */
import { existsSync, readFileSync, realpathSync, statSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { BackendError } from "../../backends/backend-error.ts";
import { copiesOnDemand, idsOf } from "../../backends/copies.ts";
import { numberIfExact } from "../../stores/numbers.ts";
import { findMigrations } from "../sql/migration-folder.ts";
import { DOWN } from "../sql/split-sql.ts";
import { NEEDS } from "../../backends/needs.ts";
import type { InstalledServer } from "../../backends/installed/installed-server.ts";
import { type ServerConnection, withConnection } from "../../backends/installed/connection.ts";
import { createDatabase, logIn, quoted, resultOf, runScript, runScripts } from "./client.ts";
import { loadMysqlCopy } from "./load-copy.ts";
import { translateLogin } from "./any-login.ts";
import type { MysqlSettings } from "./machine.ts";
import { acceptedSettings } from "../../backends/installed/recorded-settings.ts";
import { MYSQL_RULES, mysqlAssignment, mysqlProfile } from "./settings.ts";
import { applicable } from "../../backends/settings/profile.ts";

const NUMBER_TYPES = new Set([0, 1, 2, 3, 4, 5, 8, 9, 13, 246]);

/**
 * Server options for small files, few threads and no asynchronous kernel I/O. A server ignores unknown
 * `loose` options.
 */
const OPTIONS = [
  "--character-set-server=utf8mb4",
  "--max-allowed-packet=1G",
  "--innodb-buffer-pool-size=32M",
  "--innodb-log-buffer-size=2M",
  "--innodb-use-native-aio=0",
  "--innodb-doublewrite=0",
  "--innodb-purge-threads=1",
  "--innodb-buffer-pool-load-at-startup=0",
  "--innodb-buffer-pool-dump-at-shutdown=0",
  "--key-buffer-size=1M",
  "--performance-schema=0",
  "--skip-log-bin",
  "--loose-innodb-log-file-size=4M",
  "--loose-innodb-log-file-mmap=0",
  "--loose-aria-pagecache-buffer-size=2M",
  "--loose-skip-ssl",
  "--loose-auto-generate-certs=0",
  "--loose-mysqlx=0",
];

/** @param file the machine file, which paths are relative to */
export function mysqlServer(
  file: string,
  { data: files, schema = "", database = "app", config = {} }: MysqlSettings,
): InstalledServer {
  const copies = copiesOnDemand(file, "mysql", files);
  const options = (all: object = {}): string[] =>
    Object.entries(all).map(([name, value]) => `--${name}=${value}`);
  return {
    kind: "mysql",
    login: { database },
    software: NEEDS.mysql.server,
    port: 3306,
    readyLine: /: ready for connections/,
    stopSignal: "SIGTERM",
    bootMs: 5000,
    isForked: true,
    env: { CACHE_SIM_SPINS: "1" },
    // Require 64 MB of free disk: MariaDB's setup writes 32 MB and hangs on a full disk, and runs need copies
    // of that data.
    initialBytes: 2 ** 26,
    initialize({ program, data }) {
      const installer = join(dirname(realpathSync(program)), "../bin/mariadb-install-db");
      const common = ["--no-defaults", `--datadir=${data}`, ...OPTIONS, ...options(copies()[0]?.config)];
      return existsSync(installer)
        ? [installer, ...common, "--skip-test-db", "--skip-name-resolve", "--force"]
        : [program, ...common, "--initialize-insecure"];
    },
    args: ({ data, socket }) => [
      "--no-defaults",
      ...OPTIONS,
      ...options(copies()[0]?.config),
      ...options({ ...applicable(copies()[0]?.server, MYSQL_RULES.atStart), ...acceptedSettings(data) }),
      ...options(config),
      `--datadir=${data}`,
      `--tmpdir=${data}`,
      `--socket=${socket}`,
      "--pid-file=server.pid",
      "--skip-networking",
      "--skip-grant-tables",
    ],
    readSchema: () => [readSql(file, schema), idsOf(copies())],
    prepare(connect) {
      const notes = copies().flatMap((copy) => loadMysqlCopy(connect(), copy));
      const scripts = [
        createDatabase(database),
        `use ${quoted(database)}`,
        ...readSql(file, schema).flatMap(splitAtDelimiters),
      ];
      const error = runScripts(connect(), scripts, true);
      if (error !== null) throw new BackendError(`schema: ${error}`);
      return Promise.resolve(notes);
    },
    settingsTargets(connect) {
      const [copy] = copies();
      if (copy?.server === undefined) return [];
      const recorded = copy.server;
      const select = (sql: string): Promise<string[][]> =>
        Promise.resolve(withConnection(connect(), (connection) => rowsOrNone(connection, sql)));
      // A collation must match its character set, so if the machine file sets either, both recorded values
      // are ignored.
      const hasCharset = Object.keys(config).some((name) =>
        /^(?:character.set|collation).server$/.test(name),
      );
      return [
        {
          name: copy.name,
          recorded,
          rules: MYSQL_RULES,
          overridden: [
            ...Object.keys(config),
            ...(hasCharset ? ["character_set_server", "collation_server"] : []),
          ],
          read: () => mysqlProfile(select),
          async set(name, value, { product }) {
            const sql = mysqlAssignment(name, value, product === recorded.product);
            if (sql !== undefined) await select(sql);
          },
        },
      ];
    },
    query: (connection, sql) => queryMysql(connection, database, sql),
    translate: (ends) => translateLogin(ends, database),
  };
}

function rowsOrNone(connection: ServerConnection, sql: string): string[][] {
  logIn(connection, true);
  const { answer, error } = runScript(connection, sql, true);
  const rows = error === null ? (resultOf(answer)?.rows ?? []) : [];
  return rows.map((row) => row.map((cell) => cell ?? ""));
}

function readSql(file: string, schema: string): string[] {
  if (!/^(?:\S+|\.{1,2}\/.*)$/.test(schema)) return [schema];
  const path = resolve(dirname(file), schema);
  if (!existsSync(path))
    throw new BackendError(`schema: there is no ${path}; paths are relative to the machine file`);
  if (statSync(path).isDirectory()) {
    const read = (name: string): string => readText(join(path, name), join(schema, name));
    const { files } = findMigrations(path, read);
    if (files.length > 0) return files.map((name) => upSection(read(name)));
  } else if (path.endsWith(".sql")) return [readText(path, schema)];
  throw new BackendError(
    `schema: ${schema} is neither a .sql file nor a folder of .sql files: run migrations with setup`,
  );
}

/**
 * Returns a migration's "up" part, without Drizzle's separators and redundant `AUTO_INCREMENT`, which MariaDB
 * rejects.
 */
function upSection(sql: string): string {
  const down = [...sql.matchAll(/^--(.*)/gm)].find(([, comment = ""]) =>
    DOWN.some((marker) => marker.test(comment.trim().toLowerCase())),
  );
  return sql
    .slice(0, down?.index)
    .replaceAll("--> statement-breakpoint", "")
    .replaceAll("` serial AUTO_INCREMENT", "` serial");
}

function readText(path: string, schema: string): string {
  try {
    return new TextDecoder("utf8", { fatal: true }).decode(readFileSync(path));
  } catch (error) {
    throw new BackendError(
      `schema: cannot read ${schema} (${(error as Error).message}): it must be UTF-8, so dump with --hex-blob`,
    );
  }
}

/**
 * Splits a script at custom delimiters, since only the mysql client understands `DELIMITER`. The server
 * handles semicolons.
 */
function splitAtDelimiters(sql: string): string[] {
  const parts = sql.split(/^[ \t]*delimiter[ \t]+(\W+?)[ \t\r]*$/im);
  return parts
    .flatMap((part, index) => {
      const delimiter = parts[index - 1] ?? ";";
      if (index % 2 === 1) return [];
      return delimiter === ";"
        ? [part]
        : part.split(new RegExp(`${delimiter.replaceAll(/./g, "\\$&")}[ \t\r]*$`, "m"));
    })
    .filter((script) => script.trim() !== "");
}

function queryMysql(connection: ServerConnection, database: string, sql: string): object[] {
  const refusal = logIn(connection, true) ?? runScript(connection, `use ${quoted(database)}`, true).error;
  if (refusal !== null) throw new Error(refusal);
  const { answer, error } = runScript(connection, sql, true);
  if (error !== null) throw new Error(error);
  const result = resultOf(answer);
  if (result === null) throw new Error("expected a query that returns rows");
  return result.rows.map((row) =>
    Object.fromEntries(
      result.columns.map(({ name, type }, index) => [name, valueOf(row[index] ?? null, type)]),
    ),
  );
}

function valueOf(cell: string | null, type: number): unknown {
  return cell !== null && NUMBER_TYPES.has(type) ? numberIfExact(cell) : cell;
}
