/** Commands of the simulator's own, as `OP_MSG`. */
import { createRequire } from "node:module";
import type * as Bson from "bson";
import type { Connection } from "../installed/server-process.ts";

const OP_MSG = 2013;
/** The header, the flags, and the kind of the section. */
const HEAD_BYTES = 21;

/** Only a system with MongoDB loads it. */
const bson = (): typeof Bson => createRequire(import.meta.url)("bson") as typeof Bson;

export function askMongodb(connection: Connection, $db: string, command: object): Bson.Document {
  const request = Buffer.concat([Buffer.alloc(HEAD_BYTES), bson().serialize({ ...command, $db })]);
  request.writeInt32LE(request.length);
  request.writeInt32LE(OP_MSG, 12);
  const answer = connection.ask(
    request,
    (bytes) => bytes.length > HEAD_BYTES && bytes.length >= bytes.readInt32LE(),
  );
  return bson().deserialize(answer.subarray(HEAD_BYTES));
}

export function queryMongodb(
  connection: Connection,
  request: { readonly collection: string; readonly filter: object },
): unknown {
  const { EJSON, Long } = bson();
  const [, database, collection] = /^([^.]+)\.(.+)$/.exec(request.collection) ?? [];
  if (database === undefined)
    throw new Error(
      `expected a database and a collection, as "shop.orders", got ${JSON.stringify(request.collection)}`,
    );
  const batches: unknown[][] = [];
  let command: object = {
    find: collection,
    filter: EJSON.deserialize(EJSON.serialize(request.filter)),
    $readPreference: { mode: "primaryPreferred" },
  };
  for (;;) {
    const { cursor, errmsg } = askMongodb(connection, database, command);
    if (cursor === undefined) throw new Error(errmsg);
    batches.push(cursor.firstBatch ?? cursor.nextBatch);
    if (cursor.id === 0) return EJSON.serialize(batches.flat());
    command = { getMore: Long.fromValue(cursor.id), collection };
  }
}
