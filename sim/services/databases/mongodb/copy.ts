/**
 * Copies a MongoDB database as the commands that recreate it. Documents stay raw BSON, which preserves their
 * types.
 */
import type { Document } from "bson";
import { type LiveConnection, logInByScram } from "../live/connection.ts";
import type { Peer } from "../live/peer.ts";
import { mongodbDigest } from "../live/proofs.ts";
import type { OpenRows, Rows } from "../live/read-rows.ts";
import { forLogin, type Source, type Target } from "../live/source.ts";
import { ANY_MEMBER, bson, EXACT, replyOf, requestOf, visibleCollection } from "./client.ts";
import { mongodbProfile } from "./settings.ts";
import { readMongodb } from "./wire.ts";

type Run = (command: Document, isRaw?: boolean) => Promise<Document>;

/** The wire version of MongoDB 5.0, which added snapshot reads. */
const WIRE_VERSION_WITH_SNAPSHOTS = 13;
const TIME_MS_MAX = 20_000;
const BATCH_COUNT = 10_000;
/**
 * Index options that the server adds when listing indexes, and that must not be passed back to
 * `createIndexes`.
 */
const DERIVED = new Set(["ns", "v", "background"]);

async function connectMongodb(connection: LiveConnection): Promise<{ run: Run; hello: Document }> {
  const { database = "test", isTls, user, authSource = "admin" } = connection.peer;
  const run: Run = async (command, isRaw = false) => {
    const answer = await connection.ask(requestOf(database, { ...command, ...ANY_MEMBER }), readMongodb);
    const reply = replyOf(answer, { fieldsAsRaw: { firstBatch: isRaw, nextBatch: isRaw } });
    if (reply["ok"] !== 1) throw new Error(reply["errmsg"]);
    return reply;
  };
  if (isTls) await connection.secure();
  const hello = await run({
    isMaster: 1,
    ...(user !== undefined && { saslSupportedMechs: `${authSource}.${user}` }),
  });
  if (user !== undefined) await logIn(run, connection.peer, hello["saslSupportedMechs"]);
  return { run, hello };
}

export async function openSource(connection: LiveConnection, recorded: Peer): Promise<Source> {
  const { database = "test" } = connection.peer;
  const { run, hello } = await connectMongodb(connection);
  const collections = (await list(run, { listCollections: 1 })).filter(
    ({ name }) => !name.startsWith("system."),
  );
  return {
    async tables() {
      const sizes = [];
      for (const { name, type } of collections)
        if (type !== "view") sizes.push({ name, bytes: Number((await run({ collStats: name }))["size"]) });
      return sizes;
    },
    async copy(target) {
      const hasSnapshots = "setName" in hello && hello["maxWireVersion"] >= WIRE_VERSION_WITH_SNAPSHOTS;
      const atClusterTime = hello["lastWrite"]?.opTime.ts;
      const profile = await mongodbProfile((command) => run({ ...command, $db: "admin" }).catch(() => ({})));
      target.begin({ database, server: forLogin(profile, connection.peer.user === recorded.user) });
      const snapshot = hasSnapshots && { readConcern: { level: "snapshot", atClusterTime } };
      await copy(run, recorded, collections, target, snapshot);
    },
  };
}

async function logIn(run: Run, peer: Peer, mechanisms: readonly string[] = []): Promise<void> {
  const { user = "", password = "", authSource: $db = "admin" } = peer;
  const isOld = !mechanisms.includes("SCRAM-SHA-256");
  const secret = isOld ? mongodbDigest(user, password) : password;
  let reply: Document = {};
  const proceed = (payload: Buffer) =>
    run({ saslContinue: 1, conversationId: reply["conversationId"], payload, $db });
  await logInByScram(
    { algorithm: isOld ? "sha1" : "sha256", user, password: secret },
    async (text, isFirst) => {
      const [mechanism, payload] = [isOld ? "SCRAM-SHA-1" : "SCRAM-SHA-256", Buffer.from(text)];
      reply = await (isFirst ? run({ saslStart: 1, mechanism, payload, $db }) : proceed(payload));
      return String(reply["payload"].toString("utf8"));
    },
  );
  if (reply["done"] !== true) await proceed(Buffer.alloc(0));
}

async function* batchesOf(run: Run, command: Document): AsyncGenerator<Uint8Array[]> {
  let { cursor } = await run({ ...command, maxTimeMS: TIME_MS_MAX }, true);
  yield cursor.firstBatch;
  const collection = cursor.ns.slice(cursor.ns.indexOf(".") + 1);
  while (cursor.id !== 0) {
    const getMore = bson().Long.fromValue(cursor.id);
    ({ cursor } = await run({ getMore, collection, batchSize: BATCH_COUNT }, true));
    yield cursor.nextBatch;
  }
}

async function list(run: Run, command: Document): Promise<Document[]> {
  const all: Document[] = [];
  for await (const batch of batchesOf(run, command))
    all.push(...batch.map((bytes) => bson().deserialize(bytes, EXACT)));
  return all;
}

async function copy(
  run: Run,
  peer: Peer,
  collections: readonly Document[],
  target: Target,
  snapshot: Document | false,
): Promise<void> {
  const { database = "test", user, password: pwd, authSource = "admin" } = peer;
  const write = (command: Document, documents?: Uint8Array[]): void =>
    target.write(requestOf(database, command, documents));
  if (user !== undefined)
    write({ createUser: user, pwd, roles: [{ role: "root", db: "admin" }], $db: authSource });
  for (const { name, type, options } of collections) {
    if (options.timeseries?.granularity !== undefined) delete options.timeseries.bucketMaxSpanSeconds;
    write({ drop: name });
    write({ create: name, ...options });
    if (type === "view") continue;
    const indexes = (await list(run, { listIndexes: name }))
      .filter((index) => index["name"] !== "_id_" && index["clustered"] !== true)
      .map((index) => Object.fromEntries(Object.entries(index).filter(([key]) => !DERIVED.has(key))));
    // The server omits the simple collation, but a new index without one inherits that of its collection.
    if (options.collation !== undefined)
      for (const index of indexes) index["collation"] ??= { locale: "simple" };
    if (indexes.length > 0) write({ createIndexes: name, indexes });
    const find = { find: name, ...(type === "collection" && options.capped !== true && snapshot) };
    // Bypass validation, since documents may predate the collection's validator.
    if (!target.isLeftOut(name))
      for await (const batch of batchesOf(run, find))
        if (batch.length > 0) write({ insert: name, bypassDocumentValidation: true }, batch);
  }
}

export const openRows: OpenRows = async (connection, marks, isLeftOut) => {
  const { run } = await connectMongodb(connection);
  /**
   * Lists the collections with their hashes, or without if `dbHash` is not permitted or is blocked by an open
   * transaction.
   */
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
