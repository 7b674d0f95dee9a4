/**
 * Finds the documents in large collections that may have changed. On a replica set, we read the oplog. A
 * standalone server has no oplog, but no transactions either, so we evaluate each write's filter just before
 * the server receives the write.
 */
import type { Document } from "bson";
import { Input, withoutWaiting } from "../../../engine/wire/input.ts";
import { type ServerAccess, UnavailableError } from "../../backends/store-access.ts";
import { ANY_MEMBER, askMongodb, bson, EXACT, findNewest } from "./client.ts";
import { HEAD_BYTES, OP, opOf, parseMessage, readMongodb } from "./wire.ts";

const MESSAGE_BYTES_MAX = 48_000_000;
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

/**
 * Starts recording writes in each tracked collection's `writes`. @returns a function to call before reading
 * `writes`
 */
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
      // The bytes cannot be parsed, perhaps because the message is compressed or began earlier, so assume
      // that anything changed.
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

  /**
   * Reads the newest oplog entries. It scans backwards, since a forward scan waits until new entries are
   * durable.
   */
  function latest(limit: number): Document[] {
    const { cursor, errmsg } = ask(access, "local", findNewest("oplog.rs", projection, limit));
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
  const [length, code] = [head.readInt32LE(), opOf(head)];
  if (length < HEAD_BYTES || length > MESSAGE_BYTES_MAX || (code !== OP.message && code !== OP.query))
    throw new RangeError("no plain message");
  return withoutWaiting(readMongodb(input));
}

/** Parses the command in a message, including any document sequence sections. */
function commandOf(message: Buffer): Document {
  const { namespace, body, sequences } = parseMessage(message, (bytes) => bson().deserialize(bytes, EXACT));
  return namespace === undefined ? { ...body, ...sequences } : { ...body, $db: namespace.split(".")[0] };
}

/**
 * Records which documents a command may write. Dropping or replacing a collection is detected by its new UUID
 * instead.
 */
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
