/** Reads a database's changed tables before each test request, while the test waits. */
import { groupBy } from "../../../engine/kernel/collections.ts";
import { quoted } from "../../databases/mysql/client.ts";
import { encodingOf, fingerprintOf, IS_PERIOD, TABLE_TYPES } from "../../databases/mysql/rows.ts";
import { POSTGRES_FORMATS, visibleCollection } from "../../stores/stored-state.ts";
import { Connection } from "../../databases/live/connection.ts";
import { withGivenLogin } from "../stores/copy-store.ts";
import { batchesOf, connectMongodb, list } from "../../databases/mongodb/copy.ts";
import { connectMysql } from "../../databases/mysql/live-client.ts";
import type { Peer, StoreProtocol } from "../../databases/live/peer.ts";
import { connectPostgres } from "../../databases/postgres/live-client.ts";
import { asText, connectRedis, copyKeys, scan } from "../../databases/redis/copy.ts";
import { postgresRows, readLater, type Rows } from "./read-rows.ts";
import type { IsLeftOut } from "../../databases/live/source.ts";

/** Logs in, and returns a function that reads the changed tables. `marks` holds each table's fingerprint from the last read. */
type Open = (
  connection: Connection,
  marks: Map<string, string>,
  isLeftOut: IsLeftOut,
) => Promise<() => Promise<Rows>>;

const postgres: Open = async (connection, marks, isLeftOut) => {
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

const MYSQL_COLUMNS = `select table_name, column_name, concat(data_type, ' ', ifnull(collation_name, ''))
  from information_schema.columns where table_schema = database() and not (${IS_PERIOD}) order by ordinal_position`;

const mysql: Open = async (connection, marks, isLeftOut) => {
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
      columns = groupBy(await select(MYSQL_COLUMNS), ([table]) => table);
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

const mongodb: Open = async (connection, marks, isLeftOut) => {
  const { run } = await connectMongodb(connection);
  /** Lists the collections with their hashes, or without if `dbHash` is not permitted or is blocked by an open transaction. */
  const hashes = (): Promise<[string, string | undefined][]> =>
    run({ dbHash: 1, maxTimeMS: 100 }).then(
      ({ collections }) => Object.entries(collections),
      async () =>
        (await list(run, { listCollections: 1, nameOnly: true, filter: { type: "collection" } })).map(
          ({ name }) => [name, undefined],
        ),
    );
  return async () => {
    const rows: Rows = new Map();
    for (const [hashed, hash] of await hashes()) {
      const name = visibleCollection(hashed);
      if (name.startsWith("system.") || isLeftOut(name)) continue;
      const texts = hash !== undefined && marks.get(name) === hash ? null : ([] as string[]);
      if (texts !== null)
        for await (const batch of batchesOf(run, { find: name }))
          for (const bytes of batch) texts.push(Buffer.from(bytes).toString("base64"));
      rows.set(name, texts);
      marks.set(name, hash ?? "");
    }
    return rows;
  };
};

const redis: Open = async (connection, _marks, isLeftOut) => {
  const { run } = await connectRedis(connection);
  return async () => {
    const rows: Rows = new Map();
    for (const [, number = ""] of String(await run([["INFO", "keyspace"]])).matchAll(/^db(\d+):/gm)) {
      const byKey = new Map<string, string[][]>();
      function write([...command]: readonly string[]): void {
        const [name = "", key = ""] = command[0] === "XGROUP" ? command.slice(1) : command;
        // Round the expiry time to a second, since it is computed from a TTL and would differ on every read.
        if (name.endsWith("PEXPIREAT")) command[2] = String(1000 * Math.ceil(Number(command[2]) / 1000));
        if (name === "DEL") byKey.set(key, []);
        else byKey.get(key)?.push(command);
      }
      for await (const keys of scan(run, number))
        await copyKeys(
          run,
          keys.filter((key) => !isLeftOut(asText(key))),
          write,
        );
      rows.set(
        number,
        [...byKey.values()].map((commands) => JSON.stringify(commands)),
      );
    }
    return rows;
  };
};

/** Close the connection after this idle time, since a test that drops its database waits for all connections to close. */
const IDLE_MS = 300;

export class StoreReader {
  private readonly marks = new Map<string, string>();
  private readonly peer: Peer;
  private readonly isLeftOut: IsLeftOut;
  private connection: Connection | undefined;
  private readRows: (() => Promise<Rows>) | undefined;
  private timer: NodeJS.Timeout | undefined;

  constructor(peer: Peer, isLeftOut: IsLeftOut) {
    [this.peer, this.isLeftOut] = [peer, isLeftOut];
  }

  async read(signal: AbortSignal): Promise<Rows> {
    clearTimeout(this.timer);
    const wasOpen = this.connection !== undefined;
    try {
      this.connection ??= new Connection(withGivenLogin(this.peer), { signal });
      const open = { postgres, mysql, mongodb, redis }[this.peer.protocol as StoreProtocol];
      const rows = await (this.readRows ??= await open(this.connection, this.marks, this.isLeftOut))();
      this.timer = setTimeout(() => this.close(), IDLE_MS);
      return rows;
    } catch (error) {
      this.close();
      // Reconnect and retry, since a test may have terminated all connections.
      if (wasOpen) return this.read(signal);
      throw error;
    }
  }

  /** Also clears the table fingerprints, since the database may be recreated before the next connection. */
  private close(): void {
    this.connection?.close();
    this.marks.clear();
    [this.connection, this.readRows] = [undefined, undefined];
  }
}
