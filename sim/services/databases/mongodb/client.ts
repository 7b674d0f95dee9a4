/**
 * The MongoDB client. It runs commands on simulated servers, and `copy.ts` uses it to read the user's running
 * server.
 */
import { createRequire } from "node:module";
import type * as Bson from "bson";
import type { ServerConnection } from "../../backends/installed/connection.ts";
import { HEAD_BYTES, opMsg } from "./wire.ts";

/** Loads `bson` lazily, since only systems with MongoDB need it. */
export const bson = (): typeof Bson => createRequire(import.meta.url)("bson") as typeof Bson;

/** Lets a command run on a replica set member that is not the primary. */
export const ANY_MEMBER = { $readPreference: { mode: "primaryPreferred" } };
/** BSON deserialization options that preserve the exact type of each value. */
export const EXACT = { promoteValues: false, bsonRegExp: true };

/** Encodes a command for `database`, unless the command names its own in `$db`. */
export const requestOf = (
  database: string,
  command: Bson.Document,
  documents?: readonly Uint8Array[],
): Buffer => opMsg(bson().serialize({ ...command, $db: command["$db"] ?? database }), documents);

export const replyOf = (message: Buffer, options?: Bson.DeserializeOptions): Bson.Document =>
  bson().deserialize(message.subarray(HEAD_BYTES), options);

/** Builds the command that reads the last `limit` documents of a collection, newest first. */
export const findNewest = (collection: string, projection: object, limit: number): object => ({
  find: collection,
  sort: { $natural: -1 },
  projection,
  limit,
  batchSize: limit,
  singleBatch: true,
});

export function askMongodb(
  connection: Pick<ServerConnection, "ask">,
  database: string,
  command: object,
  options?: Bson.DeserializeOptions,
): Bson.Document {
  return exchange(connection, requestOf(database, command), options);
}

export function exchange(
  connection: Pick<ServerConnection, "ask">,
  request: Buffer,
  options?: Bson.DeserializeOptions,
): Bson.Document {
  const answer = connection.ask(
    request,
    (bytes) => bytes.length > HEAD_BYTES && bytes.length >= bytes.readInt32LE(),
  );
  return replyOf(answer, options);
}

/** @param isRaw whether to return each document as raw BSON bytes */
export function findAll(
  connection: Pick<ServerConnection, "ask">,
  database: string,
  collection: string,
  filter: object,
  isRaw = false,
): unknown[] {
  const batches: unknown[][] = [];
  const options = { fieldsAsRaw: { firstBatch: isRaw, nextBatch: isRaw } };
  let command: object = { find: collection, filter, ...ANY_MEMBER };
  for (;;) {
    const { cursor, errmsg } = askMongodb(connection, database, command, options);
    if (cursor === undefined) throw new Error(errmsg);
    batches.push(cursor.firstBatch ?? cursor.nextBatch);
    if (cursor.id === 0) return batches.flat();
    command = { getMore: bson().Long.fromValue(cursor.id), collection };
  }
}

/** Returns the user's name for a collection: a time-series collection `x` is stored as `system.buckets.x`. */
export const visibleCollection = (name: string): string => name.replace(/^system\.buckets\./, "");
