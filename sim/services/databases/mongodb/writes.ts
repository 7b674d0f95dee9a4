/**
 * Finds the documents in large collections that may have changed. On a replica set, we read the oplog. A standalone server has no
 * oplog, but no transactions either, so we evaluate each write's filter just before the server receives the write.
 */
import type { Document } from "bson";
import { memoized } from "../../../engine/kernel/collections.ts";
import { askMongodb, bson } from "./installed.ts";
import { type ServerAccess, UnavailableError } from "../../backends/store-access.ts";
import { Input, withoutWaiting } from "../../../engine/wire/input.ts";
import { HEAD_BYTES, OP_MSG, readMongodb } from "./wire.ts";

export const ANY_MEMBER = { $readPreference: { mode: "primaryPreferred" } };
/** BSON deserialization options that preserve the exact type of each value. */
export const EXACT = { promoteValues: false, bsonRegExp: true };
const OP_QUERY = 2004;
const MESSAGE_BYTES_MAX = 48_000_000;
const CHECKSUM_BYTES = 4;
/** If a write's filter matches more documents than this, the whole collection is reread instead. */
const MATCHES_MAX = 50_000;

/** The writes to one collection since it was last read. */
export interface Writes {
  readonly ids: unknown[];
  /** An upper bound on the number of other documents appended to the collection. */
  appendedCount: number;
  isUnknown: boolean;
}

export const noWrites = (): Writes => ({ ids: [], appendedCount: 0, isUnknown: false });

/** The tracked collections, keyed by `database.collection`. */
type Tracked = ReadonlyMap<string, { readonly writes: Writes }>;

/** Starts recording writes in each tracked collection's `writes`. @returns a function to call before reading `writes` */
export function followWrites(access: ServerAccess, tracked: Tracked): () => void {
  if (ask(access, "admin", { hello: 1 })["setName"] !== undefined) return followOplog(access, tracked);
  const inputs = new WeakMap<object, Input>();
  access.beforeBytes = (connection, bytes) => {
    const input = inputs.get(connection) ?? new Input();
    inputs.set(connection, input);
    input.add(bytes);
    try {
      for (let message; (message = nextMessage(input)) !== undefined;)
        noteCommand(access, tracked, commandOf(message));
    } catch {
      // The bytes cannot be parsed, perhaps because the message is compressed or began earlier, so assume that anything changed.
      inputs.delete(connection);
      forget(tracked);
    }
  };
  return () => {};
}

export function forget(tracked: Tracked): void {
  for (const { writes } of tracked.values()) writes.isUnknown = true;
}

function ask(access: ServerAccess, database: string, command: object): Document {
  return access.use((send) => askMongodb({ ask: send }, database, { ...command, ...ANY_MEMBER }, EXACT));
}

function followOplog(access: ServerAccess, tracked: Tracked): () => void {
  const fields = ["ns", "o._id", "o2._id"];
  const projection = Object.fromEntries(
    ["ts", ...fields, ...fields.map((name) => `o.applyOps.${name}`)].map((name) => [name, 1]),
  );

  /** Reads the newest oplog entries. It scans backwards, since a forward scan waits until new entries are durable. */
  function latest(limit: number): Document[] {
    const command = {
      find: "oplog.rs",
      sort: { $natural: -1 },
      projection,
      limit,
      batchSize: limit,
      singleBatch: true,
    };
    const { cursor, errmsg } = ask(access, "local", command);
    if (cursor === undefined) throw new UnavailableError(errmsg);
    return cursor.firstBatch as Document[];
  }

  function note({ ns, o, o2 }: Document): void {
    for (const inner of (o?.applyOps ?? []) as Document[]) note(inner);
    for (const part of [o, o2])
      if (part?.["_id"] !== undefined) tracked.get(ns)?.writes.ids.push(part["_id"]);
  }

  let [last] = latest(1);
  return () => {
    for (let limit = 16; ; limit *= 8) {
      const entries = latest(limit);
      const count = entries.findIndex(({ ts }) => String(ts) === String(last?.["ts"]));
      if (count < 0 && entries.length === limit) continue;
      if (count < 0) forget(tracked);
      else entries.slice(0, count).reverse().forEach(note);
      [last] = entries;
      return;
    }
  };
}

/** @throws RangeError if the input does not start with an uncompressed MongoDB message */
function nextMessage(input: Input): Buffer | undefined {
  const head = withoutWaiting(input.peek(HEAD_BYTES));
  if (head === undefined) return undefined;
  const [length, code] = [head.readInt32LE(), head.readInt32LE(12)];
  if (length < HEAD_BYTES || length > MESSAGE_BYTES_MAX || (code !== OP_MSG && code !== OP_QUERY))
    throw new RangeError("no plain message");
  return withoutWaiting(readMongodb(input));
}

/** Parses the command in a message, including any document sequence sections. */
function commandOf(message: Buffer): Document {
  const documentAt = (at: number): Document =>
    bson().deserialize(message.subarray(at, at + message.readInt32LE(at)), EXACT);
  if (message.readInt32LE(12) === OP_QUERY) {
    const nameEnd = message.indexOf(0, HEAD_BYTES - 1);
    // In `OP_QUERY`, two 4-byte counts lie between the collection name and the document.
    return {
      ...documentAt(nameEnd + 9),
      $db: message.toString("utf8", HEAD_BYTES - 1, nameEnd).split(".")[0],
    };
  }
  const end = message.length - (message.readInt32LE(16) & 1) * CHECKSUM_BYTES;
  const sequences = new Map<string, Document[]>();
  let body: Document = {};
  for (let at = HEAD_BYTES; at < end; at += message.readUInt32LE(at) + 1) {
    if (message[at - 1] === 0) body = documentAt(at);
    else {
      const nameEnd = message.indexOf(0, at + 4);
      const documents = memoized(sequences, message.toString("utf8", at + 4, nameEnd), (): Document[] => []);
      for (let next = nameEnd + 1; next < at + message.readInt32LE(at); next += message.readInt32LE(next))
        documents.push(documentAt(next));
    }
  }
  return { ...body, ...Object.fromEntries(sequences) };
}

/** Records which documents a command may write. Dropping or replacing a collection is detected by its new UUID instead. */
function noteCommand(access: ServerAccess, tracked: Tracked, command: Document): void {
  const [[name, collection]] = Object.entries(command) as [[string, string]];
  const merges = ((command["pipeline"] ?? []) as Document[]).some((stage) => "$merge" in stage);
  if (merges || /^(?:bulkWrite|mapReduce|applyOps|renameCollection)$/i.test(name)) return forget(tracked);
  const writes =
    typeof collection === "string" ? tracked.get(`${command["$db"]}.${collection}`)?.writes : undefined;
  if (writes === undefined || writes.isUnknown) return;
  if (name === "insert") writes.appendedCount += (command["documents"] as Document[]).length;
  const statements: Document[] = /^findAndModify$/i.test(name)
    ? [{ ...command, q: command["query"] ?? {} }]
    : (command["updates"] ?? command["deletes"] ?? []);
  for (const { q: filter, collation, upsert } of statements) {
    // If we had to reconnect, the server may have crashed and lost writes, so assume that anything changed.
    if (access.use((_, isNew) => isNew)) return forget(tracked);
    if (upsert) writes.appendedCount++;
    const { cursor } = ask(access, command["$db"], {
      find: collection,
      filter,
      ...(collation && { collation }),
      ...(command["let"] && { let: command["let"] }),
      projection: { _id: 1 },
      batchSize: MATCHES_MAX,
    });
    // The written ids are unknown if there are too many matches, or if the filter matches at random.
    if (cursor?.id.isZero() !== true || /"\$(?:rand|sampleRate)"/.test(JSON.stringify(filter)))
      writes.isUnknown = true;
    else for (const { _id } of cursor.firstBatch as Document[]) writes.ids.push(_id);
  }
}
