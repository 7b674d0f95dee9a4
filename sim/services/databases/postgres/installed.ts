/** Runs the host's installed PostgreSQL in the simulator. */
import { realpathSync } from "node:fs";
import { dirname, join } from "node:path";
import { BackendError } from "../../backends/backend-error.ts";
import { copiesOnDemand, type Copy, idsOf } from "../../backends/copies.ts";
import { type ServerConnection, withConnection } from "../../backends/installed/connection.ts";
import type {
  ConnectionEnds,
  InstalledServer,
  Translator,
} from "../../backends/installed/installed-server.ts";
import { NEEDS } from "../../backends/needs.ts";
import { quotedName } from "../sql/quoting.ts";
import { PORT, RECOVERY_MS, STARTING } from "./connections.ts";
import type { PostgresSettings } from "./machine.ts";
import { queryPostgres } from "./query-rows.ts";
import { applySchema } from "./schema/apply-schema.ts";
import { withCopies } from "./schema/load-copy.ts";
import { readSchema, type Schema } from "./schema/read-schema.ts";
import { CTYPE, postgresStartSettings, postgresTarget } from "./settings.ts";
import {
  errorMessage,
  message,
  messagesOf,
  STARTUP,
  startupFieldsOf,
  startupOf,
  textRowsOf,
  VERSION_3,
} from "./wire.ts";

/** Default settings that speed up startup and disable background work that a short run does not need. */
const CONFIG = {
  fsync: "off",
  full_page_writes: "off",
  autovacuum: "off",
  checkpoint_timeout: "1d",
  bgwriter_lru_maxpages: 0,
  bgwriter_delay: "10s",
  max_parallel_workers_per_gather: 0,
  // Disabled because the leader of a parallel index build busy-waits for its workers.
  max_parallel_maintenance_workers: 0,
  jit: "off",
  max_logical_replication_workers: 0,
  max_wal_senders: 0,
  superuser_reserved_connections: 0,
  shared_buffers: "16MB",
  // Detect deadlocks at once. With the default of one second, clients would time out before they saw the
  // deadlock error.
  deadlock_timeout: "1ms",
  timezone: "UTC",
  log_timezone: "UTC",
};

const INITDB = ["-U", "postgres", "-A", "trust", "-E", "UTF8", "--no-locale", "-N", "--wal-segsize=1"];
const PROTOCOL_MAJOR = 3;
const STARTUP_BYTES = { min: 8, max: 10_000 };

const isAnswered = (bytes: Buffer): boolean => messagesOf(bytes).some(({ type }) => type === "Z");

/** @param file the machine file, which paths are relative to */
export function postgresServer(
  file: string,
  { data: files, schema = "", connectionsMax, config = {} }: PostgresSettings,
): InstalledServer {
  const given = copiesOnDemand(file, "postgres", files);
  let kept: Copy[] | undefined;
  // Skip additional databases without tables. Programs connect to those only to create their own database.
  const copies = (): Copy[] =>
    (kept ??= given().filter(({ body }, index) => index === 0 || body.includes(" TABLE ")));
  const limit = config["max_connections"] ?? connectionsMax;
  const chosen = {
    ...(limit !== undefined && { max_connections: limit, superuser_reserved_connections: 0 }),
    ...config,
  };
  return {
    kind: "postgres",
    software: NEEDS.postgres.server,
    port: PORT,
    socketName: `.s.PGSQL.${PORT}`,
    readyLine: /database system is ready to accept connections/,
    stopSignal: "SIGINT",
    initialize: ({ program, data }) => [
      join(dirname(realpathSync(program)), "initdb"),
      "-D",
      data,
      ...INITDB,
      ...localeOptions(copies()[0]?.locale),
      ...(copies()[0]?.server?.traits[CTYPE] === "Unicode" ? ["--lc-ctype=C.UTF-8"] : []),
      // Stop `initdb` from deleting its files after a failure, or we could not detect that the disk was full.
      "--no-clean",
    ],
    args({ data, socket }) {
      const all = {
        ...CONFIG,
        max_connections: 100,
        ...postgresStartSettings(copies()[0]?.server),
        ...chosen,
        listen_addresses: "",
        port: PORT,
        unix_socket_directories: dirname(socket),
        lc_messages: "C",
        // Keep shared memory in files, so that it is deleted along with the data folder.
        dynamic_shared_memory_type: "mmap",
      };
      return ["-D", data, ...Object.entries(all).flatMap(([name, value]) => ["-c", `${name}=${value}`])];
    },
    readSchema: () => [readSchema(file, schema), idsOf(copies())],
    async prepare(connect) {
      const notes = await apply(
        connect(),
        "postgres",
        withCopies(readSchema(file, schema), copies().slice(0, 1)),
      );
      for (const copy of copies().slice(1)) {
        const database = nameOf(copy);
        await apply(connect(), "postgres", readSchema(file, ""), `create database ${quotedName(database)}`);
        notes.push(...(await apply(connect(), database, withCopies(readSchema(file, ""), [copy], database))));
        notes.push(
          `invariants and the checks of effects see only the first database, and not ${copy.database}`,
        );
      }
      return notes;
    },
    settingsTargets: (connect) =>
      copies().flatMap((copy, index) => {
        const { name, server: recorded, user = "" } = copy;
        if (recorded === undefined) return [];
        const database = index === 0 ? "postgres" : nameOf(copy);
        return postgresTarget(
          (sql) =>
            Promise.resolve(withConnection(connect(), (connection) => select(connection, database, sql))),
          { name, recorded, role: roleOf(copy, user), overridden: Object.keys(chosen) },
        );
      }),
    query(connection, sql) {
      connection.ask(STARTUP, isAnswered);
      return queryPostgres((messages) => connection.ask(messages, isAnswered), sql);
    },
    translate: (ends) => translate(ends, copies()),
  };
}

function select(connection: ServerConnection, database: string, sql: string): string[][] {
  connection.ask(startupOf(VERSION_3, { user: "postgres", database }), isAnswered);
  return textRowsOf(messagesOf(connection.ask(message("Q", sql), isAnswered)));
}

const roleOf = (copy: Copy | undefined, user: string): string =>
  copy?.restrictedRoles?.includes(user) === true ? user : "postgres";

/**
 * The name under which a database copy after the first is loaded. It avoids `postgres`, which the first copy
 * always uses.
 */
const nameOf = ({ database = "" }: Copy): string =>
  database === "postgres" ? "recorded postgres" : database;

/** Returns the `initdb` options for a locale. They use ICU, which has every locale on every host. */
function localeOptions(locale: string | undefined): string[] {
  if (locale === undefined) return [];
  const [name = "und"] = /^[a-z]{2,3}(?:[-_][A-Za-z\d]+)*(?=[.@]|$)/.exec(locale) ?? [];
  return ["--locale-provider=icu", `--icu-locale=${name.replaceAll("_", "-")}`];
}

/** @param first a statement that runs before the schema @returns notes for the user */
async function apply(
  connection: ServerConnection,
  database: string,
  schema: Schema,
  first?: string,
): Promise<string[]> {
  function exchange(messages: Buffer): Buffer {
    const answer = connection.ask(messages, isAnswered);
    if (answer.length === 0) throw new BackendError("schema: PostgreSQL has closed the connection");
    return answer;
  }
  exchange(startupOf(VERSION_3, { user: "postgres", database }));
  if (first !== undefined) exchange(message("Q", first));
  const { notes } = await applySchema(schema, exchange, "Install it for the PostgreSQL of this computer");
  connection.close();
  return [...notes];
}

/**
 * Rewrites only a connection's startup message. Encryption requests may precede that message, and pass
 * unchanged.
 */
function translate(
  { toServer, toClient, close, sinceRestartMs }: ConnectionEnds,
  copies: readonly Copy[],
): Translator {
  let held: Buffer | null = Buffer.alloc(0);
  function fromClient(bytes: Buffer): void {
    if (held === null) return toServer(bytes);
    const all = (held = Buffer.concat([held, bytes]));
    if (all.length < STARTUP_BYTES.min) return;
    const length = all.readInt32BE(0);
    if (length < STARTUP_BYTES.min || length > STARTUP_BYTES.max) return close();
    if (all.length < length) return;
    const isSession = all.readUInt16BE(4) === PROTOCOL_MAJOR;
    if (isSession && (sinceRestartMs ?? Infinity) < RECOVERY_MS) {
      toClient(errorMessage(STARTING));
      return close();
    }
    toServer(isSession ? asOwner(all.subarray(4, length), copies) : all.subarray(0, length));
    held = isSession ? null : Buffer.alloc(0);
    fromClient(all.subarray(length));
  }
  return { fromClient, fromServer: toClient };
}

/**
 * Rewrites a startup message so that any login works. Users and databases become `postgres`, unless a copy
 * defines them.
 */
function asOwner(first: Buffer, copies: readonly Copy[]): Buffer {
  const { user = "", database = user, ...others } = startupFieldsOf(first);
  const copy = copies.find((each) => each.database === database) ?? copies[0];
  return startupOf(first.subarray(0, 4), {
    user: roleOf(copy, user),
    database: copy === copies[0] ? "postgres" : nameOf(copy as Copy),
    ...others,
  });
}
