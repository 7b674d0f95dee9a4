/**
 * Keeps a snapshot of MongoDB's collections up to date. `dbHash` shows which small collections have changed,
 * and those are reread. In large collections, only the documents that `writes.ts` finds are reread.
 */
import type { Document } from "bson";
import { type ServerAccess, UnavailableError } from "../../backends/store-access.ts";
import { batchesOf, isLarge, KeyedRows } from "../../stores/keyed-rows.ts";
import { numberIfExact } from "../../stores/numbers.ts";
import { type Description, type Rows, Snapshot } from "../../stores/store.ts";
import { ANY_MEMBER, askMongodb, bson, EXACT, findAll, findNewest, visibleCollection } from "./client.ts";
import { followWrites, forget, noWrites, type Writes } from "./writes.ts";

const WITHOUT_VIEWS = { filter: { type: "collection" } };
const OWN_DATABASES = new Set(["admin", "config", "local"]);
/** Retryable error codes: a timeout, and the errors from a replica set member that is not the primary yet. */
const TRANSIENT = new Set([50, 10_107, 11_602, 13_435, 13_436]);

/**
 * The bytes that follow a BSON document's length if its first field is an ObjectId `_id`. The id takes the
 * next 12 bytes.
 */
const OBJECT_ID = "\x07_id\0";

/** Splits `database.collection` into its two names. */
export const partsOf = (table: string) =>
  [table.slice(0, table.indexOf(".")), table.slice(table.indexOf(".") + 1)] as const;

export const documentOf = (stored: string): Document =>
  bson().deserialize(Buffer.from(stored, "latin1"), EXACT);
/** Returns the BSON bytes of the `_id` field, without the document's length and terminator. */
export const idOf = ({ _id }: Document): string =>
  Buffer.from(bson().serialize({ _id })).toString("latin1").slice(4, -1);
const keyOf = (stored: string): string =>
  stored.startsWith(OBJECT_ID, 4) ? stored.slice(4, 4 + OBJECT_ID.length + 12) : idOf(documentOf(stored));

interface Tracked {
  readonly uuid: string;
  readonly rows: KeyedRows;
  writes: Writes;
}

export class MongodbCollections {
  readonly snapshot = new Snapshot();
  /** The large collections, whose writes are followed. */
  readonly tracked = new Map<string, Tracked>();
  readonly timeSeries = new Set<string>();
  private readonly access: ServerAccess;
  private readonly hashes = new Map<string, string | undefined>();
  private collectWrites: (() => void) | undefined;

  constructor(access: ServerAccess) {
    this.access = access;
  }

  /** Runs a command. @returns the reply, or null if the command failed with the `allowed` error code */
  run(database: string, command: object, allowed?: number): Document | null {
    const reply = this.access.use((ask, isNew) => {
      // A new connection may mean that the server crashed and lost writes, so reread everything.
      if (isNew) forget(this.tracked);
      return askMongodb({ ask }, database, command);
    });
    const { code, errmsg } = reply["writeErrors"]?.[0] ?? reply;
    if (code === undefined) return reply;
    if (code === allowed) return null;
    throw new (TRANSIENT.has(code) ? UnavailableError : Error)(errmsg);
  }

  /**
   * Returns each collection's name and hash. The hash is undefined if an open transaction blocks `dbHash`.
   */
  private hashesIn(
    database: string,
    collections?: readonly string[],
  ): (readonly [string, string | undefined])[] {
    if (collections?.length === 0) return [];
    const hashed = this.run(
      database,
      { dbHash: 1, ...(collections && { collections }), maxTimeMS: 1, ...ANY_MEMBER },
      50,
    );
    if (hashed !== null) return Object.entries(hashed["collections"]);
    if (collections !== undefined) return collections.map((name) => [name, undefined]);
    const listed = this.collectionsIn(database, { nameOnly: true, ...WITHOUT_VIEWS });
    return listed.map(({ name }) => [name, undefined]);
  }

  private find(database: string, collection: string, filter: object): string[] {
    const raw = this.access.use((ask) =>
      findAll({ ask }, database, collection, filter, true),
    ) as Uint8Array[];
    return raw.map((bytes) => Buffer.from(bytes).toString("latin1"));
  }

  /**
   * Reads a time-series collection with sorted fields, because their order changes whenever the server
   * rewrites a bucket.
   */
  findMeasurements(database: string, collection: string): string[] {
    return this.find(database, collection, {}).map((stored) => {
      const fields = Object.entries(documentOf(stored)).sort(([a], [b]) => (a < b ? -1 : 1));
      return Buffer.from(bson().serialize(Object.fromEntries(fields))).toString("latin1");
    });
  }

  private read(database: string, collection: string): void {
    const table = `${database}.${collection}`;
    this.snapshot.update(table, {
      stored: this.timeSeries.has(table)
        ? this.findMeasurements(database, collection)
        : this.find(database, collection, {}),
      describe: (stored) => ({
        table,
        row: JSON.parse(
          JSON.stringify(bson().deserialize(Buffer.from(stored, "latin1")), plain),
        ) as Description["row"],
        keyFields: ["_id"],
      }),
    });
  }

  collectionsIn(database: string, options: object = WITHOUT_VIEWS): Document[] {
    const listed = this.run(database, { listCollections: 1, ...options, ...ANY_MEMBER }) as Document;
    return listed["cursor"].firstBatch as Document[];
  }

  /** Starts tracking a collection's writes. Its snapshot must be up to date. */
  private track(table: string, { type, info, options }: Document): void {
    // Skip views and time-series, capped and clustered collections, which do not simply append new documents.
    if (type !== "collection" || options.capped || options.clusteredIndex) return;
    this.collectWrites ??= followWrites(this.access, this.tracked);
    const rows = new KeyedRows(this.snapshot.places.get(table) as Rows, keyOf);
    this.snapshot.places.set(table, rows);
    this.hashes.delete(table);
    this.tracked.set(table, { uuid: String(info.uuid), rows, writes: noWrites() });
  }

  /**
   * Rereads the written documents. @returns false if the collection also changed in another way, such as by a
   * TTL index
   */
  private readWritten(table: string, state: Tracked): boolean {
    const [[database, collection], { rows, writes }] = [partsOf(table), state];
    const limit = writes.appendedCount;
    const last = findNewest(collection, { _id: 1 }, limit);
    const appended: Document[] =
      limit === 0
        ? []
        : this.access.use((ask) => askMongodb({ ask }, database, last, EXACT))["cursor"].firstBatch;
    for (const ids of batchesOf([...writes.ids, ...appended.reverse().map(({ _id }) => _id)])) {
      const stored = this.find(database, collection, { _id: { $in: ids } });
      const keys = ids.map((_id) => idOf({ _id }));
      this.snapshot.noteReplaced(table, rows.replace(keys, stored), stored);
    }
    state.writes = noWrites();
    // Skip the count check on a replica set: its count includes uncommitted documents, and its oplog misses
    // nothing.
    const hasOplog = this.access.beforeBytes === undefined;
    return hasOplog || rows.keyCount === this.run(database, { count: collection })?.["n"];
  }

  /**
   * Updates a database's tracked collections. @returns the names of the untracked ones, or undefined if none
   * is tracked
   */
  private updateTracked(database: string, present: Set<string>): string[] | undefined {
    if (![...this.tracked.keys()].some((table) => partsOf(table)[0] === database)) return undefined;
    return this.collectionsIn(database).flatMap((listed) => {
      const name = listed["name"] as string;
      const table = `${database}.${name}`;
      const state = this.tracked.get(table);
      if (state === undefined) return name;
      present.add(table);
      const isSame = state.uuid === String(listed["info"].uuid) && this.snapshot.places.has(table);
      if (isSame && !state.writes.isUnknown && this.readWritten(table, state)) return [];
      this.read(database, name);
      this.tracked.delete(table);
      this.track(table, listed);
      return [];
    });
  }

  listDatabases(): string[] {
    const listed = this.run("admin", { listDatabases: 1, nameOnly: true, ...ANY_MEMBER }) as Document;
    return (listed["databases"] as Document[]).map(({ name }) => name as string);
  }

  update(): void {
    const databases = this.listDatabases().filter((name) => !OWN_DATABASES.has(name));
    this.collectWrites?.();
    const present = new Set<string>();
    for (const database of databases) {
      for (const [name, hash] of this.hashesIn(database, this.updateTracked(database, present))) {
        const collection = visibleCollection(name);
        if (collection.startsWith("system.")) continue;
        const table = `${database}.${collection}`;
        if (collection === name) this.timeSeries.delete(table);
        else this.timeSeries.add(table);
        if (hash === undefined || hash !== this.hashes.get(table) || !this.snapshot.places.has(table))
          this.read(database, collection);
        this.hashes.set(table, hash);
        present.add(table);
      }
    }
    this.snapshot.keepOnly(present);
  }

  trackLarge(): void {
    for (const [table, rows] of this.snapshot.places) {
      if (this.tracked.has(table) || !isLarge(rows)) continue;
      const [database, collection] = partsOf(table);
      this.track(table, this.collectionsIn(database).find(({ name }) => name === collection) ?? {});
    }
  }
}

/** A JSON replacer for regexes and large numbers. Ids, dates and binary data already serialize as strings. */
function plain(this: Document, key: string, value: unknown): unknown {
  const original: unknown = this[key];
  if (original instanceof RegExp) return String(original);
  const type = (original as Document | null)?.["_bsontype"];
  return type === "Long" || type === "Decimal128" ? numberIfExact(String(original)) : value;
}
