/**
 * Tracks data changes in MongoDB. `dbHash` shows which small collections have changed, and those are reread. In large
 * collections, only the documents that `writes.ts` finds are reread.
 */
import type { Document } from "bson";
import type { Data } from "../../../engine/contract/history.ts";
import { type ServerAccess, UnavailableError } from "../../backends/store-access.ts";
import { batchesOf, isLarge, KeyedRows } from "../../stores/keyed-rows.ts";
import { numberIfExact } from "../../stores/numbers.ts";
import { type Rows, Snapshot, type Store, undoSteps } from "../../stores/store.ts";
import { surplus } from "../../stores/stored-state.ts";
import { ANY_MEMBER, askMongodb, bson, EXACT, findAll, findNewest, visibleCollection } from "./client.ts";
import { followWrites, forget, noWrites, type Writes } from "./writes.ts";

const OWN_DATABASES = new Set(["admin", "config", "local"]);
/** The collections that the server fills by itself. */
const SYSTEM_COLLECTION =
  /^(?:[^.]+\.system\.(?!js$).+|local\.(?:startup_log|oplog\.rs|replset\..+)|config\.(?:transactions|image_collection|clusterParameters))$/;
/** Options for undo writes. They time out at once, because a write blocks on open transactions that touched its document. */
const WRITE = { maxTimeMS: 1, bypassDocumentValidation: true };
const DUPLICATE_KEY = 11_000;
/** Retryable error codes: a timeout, and the errors from a replica set member that is not the primary yet. */
const TRANSIENT = new Set([50, 10_107, 11_602, 13_435, 13_436]);

/** Splits `database.collection` into its two names. */
const partsOf = (table: string) =>
  [table.slice(0, table.indexOf(".")), table.slice(table.indexOf(".") + 1)] as const;

/** The bytes that follow a BSON document's length if its first field is an ObjectId `_id`. The id takes the next 12 bytes. */
const OBJECT_ID = "\x07_id\0";

interface Tracked {
  readonly uuid: string;
  readonly rows: KeyedRows;
  writes: Writes;
}

export function openMongodb(access: ServerAccess): Store {
  const { deserialize, serialize } = bson();
  const snapshot = new Snapshot();
  const hashes = new Map<string, string | undefined>();
  const tracked = new Map<string, Tracked>();
  const timeSeries = new Set<string>();
  let collectWrites: (() => void) | undefined;

  /** Runs a command. @returns the reply, or null if the command failed with the `allowed` error code */
  function run(database: string, command: object, allowed?: number): Document | null {
    const reply = access.use((ask, isNew) => {
      // A new connection may mean that the server crashed and lost writes, so reread everything.
      if (isNew) forget(tracked);
      return askMongodb({ ask }, database, command);
    });
    const { code, errmsg } = reply["writeErrors"]?.[0] ?? reply;
    if (code === undefined) return reply;
    if (code === allowed) return null;
    throw new (TRANSIENT.has(code) ? UnavailableError : Error)(errmsg);
  }

  /** Returns each collection's name and hash. The hash is undefined if an open transaction blocks `dbHash`. */
  function hashesIn(
    database: string,
    collections?: readonly string[],
  ): (readonly [string, string | undefined])[] {
    if (collections?.length === 0) return [];
    const hashed = run(
      database,
      { dbHash: 1, ...(collections && { collections }), maxTimeMS: 1, ...ANY_MEMBER },
      50,
    );
    if (hashed !== null) return Object.entries(hashed["collections"]);
    if (collections !== undefined) return collections.map((name) => [name, undefined]);
    const listed = run(database, {
      listCollections: 1,
      nameOnly: true,
      filter: { type: "collection" },
      ...ANY_MEMBER,
    }) as Document;
    return (listed["cursor"].firstBatch as Document[]).map(({ name }) => [name, undefined]);
  }

  function find(database: string, collection: string, filter: object): string[] {
    const raw = access.use((ask) => findAll({ ask }, database, collection, filter, true)) as Uint8Array[];
    return raw.map((bytes) => Buffer.from(bytes).toString("latin1"));
  }

  /** Reads a time-series collection with sorted fields, because their order changes whenever the server rewrites a bucket. */
  function findMeasurements(database: string, collection: string): string[] {
    return find(database, collection, {}).map((stored) => {
      const fields = Object.entries(documentOf(stored)).sort(([a], [b]) => (a < b ? -1 : 1));
      return Buffer.from(serialize(Object.fromEntries(fields))).toString("latin1");
    });
  }

  /** Undoes changes to a time-series collection by rewriting it, since its documents cannot be replaced and may lack unique ids. */
  function undoMeasurements(table: string, { added, removed }: { added: string[]; removed: string[] }): void {
    const [database, collection] = partsOf(table);
    const wanted = [...surplus(findMeasurements(database, collection), added), ...removed];
    run(database, { delete: collection, deletes: [{ q: {}, limit: 0 }] });
    for (const batch of batchesOf(wanted))
      run(database, { insert: collection, documents: batch.map(documentOf) });
  }

  function read(database: string, collection: string): void {
    const table = `${database}.${collection}`;
    snapshot.update(table, {
      stored: timeSeries.has(table) ? findMeasurements(database, collection) : find(database, collection, {}),
      describe: (stored) => ({
        table,
        row: JSON.parse(JSON.stringify(deserialize(Buffer.from(stored, "latin1")), plain)) as Record<
          string,
          Data
        >,
        keyFields: ["_id"],
      }),
    });
  }

  const documentOf = (stored: string): Document => deserialize(Buffer.from(stored, "latin1"), EXACT);
  /** Returns the BSON bytes of the `_id` field, without the document's length and terminator. */
  const idOf = ({ _id }: Document): string => Buffer.from(serialize({ _id })).toString("latin1").slice(4, -1);
  const keyOf = (stored: string): string =>
    stored.startsWith(OBJECT_ID, 4) ? stored.slice(4, 4 + OBJECT_ID.length + 12) : idOf(documentOf(stored));

  function collectionsIn(database: string): Document[] {
    const listed = run(database, {
      listCollections: 1,
      filter: { type: "collection" },
      ...ANY_MEMBER,
    }) as Document;
    return listed["cursor"].firstBatch as Document[];
  }

  /** Starts tracking a collection's writes. Its snapshot must be up to date. */
  function track(table: string, { type, info, options }: Document): void {
    // Skip views and time-series, capped and clustered collections, which do not simply append new documents.
    if (type !== "collection" || options.capped || options.clusteredIndex) return;
    collectWrites ??= followWrites(access, tracked);
    const rows = new KeyedRows(snapshot.places.get(table) as Rows, keyOf);
    snapshot.places.set(table, rows);
    hashes.delete(table);
    tracked.set(table, { uuid: String(info.uuid), rows, writes: noWrites() });
  }

  /** Rereads the written documents. @returns false if the collection also changed in another way, such as by a TTL index */
  function readWritten(table: string, state: Tracked): boolean {
    const [[database, collection], { rows, writes }] = [partsOf(table), state];
    const limit = writes.appendedCount;
    const last = findNewest(collection, { _id: 1 }, limit);
    const appended: Document[] =
      limit === 0 ? [] : access.use((ask) => askMongodb({ ask }, database, last, EXACT))["cursor"].firstBatch;
    for (const ids of batchesOf([...writes.ids, ...appended.reverse().map(({ _id }) => _id)])) {
      const stored = find(database, collection, { _id: { $in: ids } });
      const keys = ids.map((_id) => idOf({ _id }));
      snapshot.noteReplaced(table, rows.replace(keys, stored), stored);
    }
    state.writes = noWrites();
    // Skip the count check on a replica set: its count includes uncommitted documents, and its oplog misses nothing.
    const hasOplog = access.beforeBytes === undefined;
    return hasOplog || rows.keyCount === run(database, { count: collection })?.["n"];
  }

  /** Updates a database's tracked collections. @returns the names of the untracked ones, or undefined if none is tracked */
  function updateTracked(database: string, present: Set<string>): string[] | undefined {
    if (![...tracked.keys()].some((table) => partsOf(table)[0] === database)) return undefined;
    return collectionsIn(database).flatMap((listed) => {
      const name = listed["name"] as string;
      const table = `${database}.${name}`;
      const state = tracked.get(table);
      if (state === undefined) return name;
      present.add(table);
      const isSame = state.uuid === String(listed["info"].uuid) && snapshot.places.has(table);
      if (isSame && !state.writes.isUnknown && readWritten(table, state)) return [];
      read(database, name);
      tracked.delete(table);
      track(table, listed);
      return [];
    });
  }

  function listDatabases(): string[] {
    const listed = run("admin", { listDatabases: 1, nameOnly: true, ...ANY_MEMBER }) as Document;
    return (listed["databases"] as Document[]).map(({ name }) => name as string);
  }

  function update(): void {
    const databases = listDatabases().filter((name) => !OWN_DATABASES.has(name));
    collectWrites?.();
    const present = new Set<string>();
    for (const database of databases) {
      for (const [name, hash] of hashesIn(database, updateTracked(database, present))) {
        const collection = visibleCollection(name);
        if (collection.startsWith("system.")) continue;
        const table = `${database}.${collection}`;
        if (collection === name) timeSeries.delete(table);
        else timeSeries.add(table);
        if (hash === undefined || hash !== hashes.get(table) || !snapshot.places.has(table))
          read(database, collection);
        hashes.set(table, hash);
        present.add(table);
      }
    }
    snapshot.keepOnly(present);
  }

  function trackLarge(): void {
    for (const [table, rows] of snapshot.places) {
      if (tracked.has(table) || !isLarge(rows)) continue;
      const [database, collection] = partsOf(table);
      track(table, collectionsIn(database).find(({ name }) => name === collection) ?? {});
    }
  }

  return {
    version: () => access.trafficCount(),
    ...snapshot.readers(update),
    uncaptured() {
      update();
      return listDatabases().flatMap((database) => {
        const command = { listCollections: 1, nameOnly: true, ...ANY_MEMBER };
        const listed = (run(database, command) as Document)["cursor"].firstBatch as Document[];
        return listed.flatMap(({ name, type }) => {
          const table = `${database}.${name}`;
          if (type === "view" || snapshot.places.has(table) || SYSTEM_COLLECTION.test(table)) return [];
          return run(database, { count: name, ...ANY_MEMBER })?.["n"] === 0 ? [] : `collection ${table}`;
        });
      });
    },
    undo(changes) {
      for (const [table, step] of undoSteps(changes)) {
        if (timeSeries.has(table)) {
          undoMeasurements(table, step);
          continue;
        }
        const [database, collection] = partsOf(table);
        const [added, removed] = [step.added.map(documentOf), step.removed.map(documentOf)];
        const writes = tracked.get(table)?.writes ?? noWrites();
        for (const { _id } of [...added, ...removed]) writes.ids.push(_id);
        // Restored documents may be stored after those that a client has just added, so read further back from the end.
        if (writes.appendedCount > 0) writes.appendedCount += removed.length;
        const remove = (documents: readonly Document[]): unknown => {
          const deletes = [{ q: { _id: { $in: documents.map(({ _id }) => _id) } }, limit: 0 }];
          return documents.length > 0 && run(database, { delete: collection, deletes, maxTimeMS: 1 });
        };
        const restored = new Set(removed.map(idOf));
        remove(added.filter((document) => !restored.has(idOf(document))));
        if (removed.length === 0) continue;
        // Update in place, to keep each document's position in unsorted results. That fails if two have swapped a unique value.
        const updates = removed.map((u) => ({ q: { _id: u["_id"] }, u, upsert: true }));
        if (run(database, { update: collection, updates, ...WRITE }, DUPLICATE_KEY) !== null) continue;
        remove(removed);
        run(database, { insert: collection, documents: removed, ...WRITE });
      }
    },
    load(tablesOf, recorded) {
      const wanted = tablesOf("mongodb");
      const present = [...snapshot.places.keys()].map(partsOf);
      // The recorded tests may have used a different database name than the program, so also find databases by collection name.
      const own = present.flatMap(([database, name]) => (wanted.has(name) ? database : []));
      for (const database of new Set([recorded, ...own])) {
        const names = new Set([
          ...wanted.keys(),
          ...present.flatMap(([its, name]) => (its === database ? name : [])),
        ]);
        const rowsOf = (name: string): string[] =>
          (wanted.get(name) ?? []).map((base64) => Buffer.from(base64, "base64").toString("latin1"));
        this.undo([...names].flatMap((name) => snapshot.changesSince(`${database}.${name}`, rowsOf(name))));
      }
    },
    save() {
      // Start tracking the writes to large collections here. A run that never calls `save` reads them only twice, so tracking
      // would not pay off.
      trackLarge();
      return (undoAll) => {
        // Kill the sessions, because a MongoDB transaction outlives the connection that began it.
        run("admin", { killAllSessions: [] });
        undoAll();
      };
    },
  };
}

/** A JSON replacer for regexes and large numbers. Ids, dates and binary data already serialize as strings. */
function plain(this: Document, key: string, value: unknown): unknown {
  const original: unknown = this[key];
  if (original instanceof RegExp) return String(original);
  const type = (original as Document | null)?.["_bsontype"];
  return type === "Long" || type === "Decimal128" ? numberIfExact(String(original)) : value;
}
