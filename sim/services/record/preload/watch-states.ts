/**
 * Snapshots the stored state before each test request. For each kind of store, it reads the database that the
 * request uses.
 */
import type net from "node:net";
import { memoized } from "../../../engine/kernel/collections.ts";
import type { SessionSettings } from "../events.ts";
import { type Peer, storeKey } from "../../databases/live/peer.ts";
import type { SeeTraffic } from "../stores/watch-connections.ts";
import type { EventLog } from "./event-log.ts";
import { PostgresSession } from "./open-transactions.ts";
import { leftOutBy } from "../../databases/live/source.ts";
import { WrittenFiles } from "./written-files.ts";
import { readLater, readNow, type Rows } from "../../databases/live/read-rows.ts";
import { postgresRows } from "../../databases/postgres/read-rows.ts";
import { sqliteRows } from "../../databases/sqlite/read-rows.ts";

/** A connection from better-sqlite3's addon, `node:sqlite` or sqlite3. Only sqlite3 has `all`. */
export interface SqliteConnection {
  readonly open?: unknown;
  readonly isOpen?: boolean;
  prepare(sql: string, owner: object, isPragma: false, isExplained: false): { all(): object[] };
  all?(sql: string, done: (error: Error | null, rows: object[]) => void): void;
}

interface Link {
  peer: Peer;
  readonly session?: PostgresSession | undefined;
}

/**
 * For each protocol, the key of the database that was snapshotted for a request. Null once the request has
 * used a database.
 */
type Read = Map<string, string | null>;

const cellsOf = (rows: readonly object[]): string[][] => rows.map((row) => Object.values(row).map(String));

export class StateWatcher {
  readonly sqlite: WeakRef<SqliteConnection>[] = [];
  readonly files: WrittenFiles;
  /**
   * The database connections, least recently used first. Prisma's engine has no socket, so its key is
   * "engine".
   */
  private readonly links = new Map<net.Socket | "engine", Link>();
  private readonly open = new Map<string, Read>();
  private readonly used = new Set<string>();
  private readonly marks = { postgres: new Map<string, string>(), sqlite: new Map<string, string>() };
  private readonly log: EventLog;
  private readonly without: readonly string[];
  private readonly wait: () => boolean;

  /** `wait` blocks this thread until `cache-sim record` has copied the databases. */
  constructor(log: EventLog, { folder, without }: SessionSettings, wait: () => boolean) {
    [this.log, this.without, this.wait] = [log, without, wait];
    this.files = new WrittenFiles(folder);
  }

  readonly seeTraffic: SeeTraffic = (socket, peer, side, bytes) => {
    const link = memoized(this.links, socket, () => ({
      peer,
      session: peer.protocol === "postgres" ? new PostgresSession(socket) : undefined,
    }));
    if (side === "client") this.use(socket, Object.assign(link, { peer }));
    link.session?.see(side, bytes());
  };

  /**
   * Notes that a connection is about to be used. If a running request needs a snapshot of that database,
   * waits for one.
   */
  use(by: net.Socket | "engine", link: Link): void {
    const { peer } = link;
    this.links.delete(by);
    this.links.set(by, link);
    for (const [id, read] of this.open) {
      const [earlier, key] = [read.get(peer.protocol), storeKey(peer)];
      read.set(peer.protocol, null);
      if (earlier === null || (earlier === key && this.used.has(key))) continue;
      this.used.add(key);
      this.log.note({ type: "test", step: "store", id, peer, isUsed: true, needsRows: earlier !== key });
      this.wait();
    }
  }

  /**
   * Snapshots the state for a new request. @param mayHold whether it can be delayed @returns a promise if it
   * must be delayed
   */
  begin(id: string, mayHold: boolean): Promise<void> | undefined {
    for (const by of this.links.keys()) if (by !== "engine" && !by.writable) this.links.delete(by);
    const links = [...this.links.values()];
    // While another request is in flight, an open transaction may be that request's, so do not treat it as a
    // test fixture.
    const inTransaction =
      this.open.size > 0 ? undefined : links.findLast(({ session }) => session?.isIdleInTransaction);
    const latest = new Map(
      [...links, ...(inTransaction ? [inTransaction] : [])].map((link) => [link.peer.protocol, link]),
    );
    for (const link of latest.values()) {
      const isUsed = link === this.links.get("engine");
      this.log.note({
        type: "test",
        step: "store",
        id,
        peer: link.peer,
        isUsed,
        needsRows: link !== inTransaction,
      });
    }
    this.open.set(id, new Map([...latest].map(([protocol, { peer }]) => [protocol, storeKey(peer)])));
    if ((latest.size > 0 || !this.log.hasBegun()) && !this.wait()) return undefined;
    const { session } = inTransaction ?? {};
    if (session)
      this.noteRows(id, "postgres", () =>
        session.read(postgresRows(this.marks.postgres, leftOutBy(this.without))),
      );
    if (!this.files.isEmpty) this.noteRows(id, "files", () => this.files.read(leftOutBy(this.without)));
    return this.readSqlite(id, mayHold);
  }

  end(id: string): void {
    this.open.delete(id);
  }

  private readSqlite(id: string, mayHold: boolean): Promise<void> | undefined {
    const connection = this.sqlite.map((each) => each.deref()).findLast((each) => each?.isOpen ?? each?.open);
    if (connection === undefined) return undefined;
    const reading = sqliteRows(this.marks.sqlite, leftOutBy(this.without));
    const note = (read: () => Rows | string) => this.noteRows(id, "sqlite", read);
    if (connection.all === undefined)
      return note(() => readNow(reading, (sql) => cellsOf(connection.prepare(sql, {}, false, false).all())));
    if (!mayHold)
      return note(() => "the package sqlite3 can be read only for a request that comes through a socket");
    const select = (sql: string): Promise<string[][]> =>
      new Promise((resolve, reject) =>
        connection.all?.(sql, (error, rows) => (error ? reject(error) : resolve(cellsOf(rows)))),
      );
    return readLater(reading, select)
      .catch(String)
      .then((rows) => note(() => rows));
  }

  private noteRows(id: string, kind: "postgres" | "sqlite" | "files", read: () => Rows | string): undefined {
    let rows: Rows | string;
    try {
      rows = read();
    } catch (error) {
      rows = (error as Error).message;
    }
    this.log.note({
      type: "test",
      step: "rows",
      id,
      kind,
      rows: typeof rows === "string" ? rows : [...rows],
    });
  }
}
