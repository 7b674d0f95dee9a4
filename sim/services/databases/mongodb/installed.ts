/** Runs the host's installed MongoDB in the simulator. */
import type * as Bson from "bson";
import { readAll } from "../../../engine/wire/input.ts";
import { BackendError } from "../../backends/backend-error.ts";
import { copiesOnDemand, type Copy, idsOf } from "../../backends/copies.ts";
import { type ServerConnection, withConnection } from "../../backends/installed/connection.ts";
import type { InstalledServer } from "../../backends/installed/installed-server.ts";
import { acceptedSettings } from "../../backends/installed/recorded-settings.ts";
import { NEEDS } from "../../backends/needs.ts";
import { askMongodb, bson, exchange, findAll } from "./client.ts";
import type { MongodbSettings } from "./machine.ts";
import { MONGODB_RULES, mongodbAssignment, mongodbProfile } from "./settings.ts";
import { COMMAND_NAME_AT, isOneOpMsg, readMongodb } from "./wire.ts";

/** The commands with which drivers monitor a server. */
const HEARTBEATS: ReadonlySet<string> = new Set(["hello", "isMaster", "ismaster"]);

const PORT = 27_017;
/** WiredTiger options. The journal files are kept small, since each run copies them. */
const WIRED_TIGER =
  "log=(file_max=1MB,prealloc=false),eviction=(threads_min=1,threads_max=1),session_max=2000,mmap=false";
const PARAMETERS = { diagnosticDataCollectionEnabled: false };

/** Error codes to ignore when loading a copy: `NamespaceNotFound` from `drop`, and "user already exists". */
const HARMLESS_CODES: ReadonlySet<unknown> = new Set([26, 51_003]);

/** @param file the machine file, which paths are relative to @param host the name of the server's machine */
export function mongodbServer(
  file: string,
  { data: files, replicaSet, config, users = {} }: MongodbSettings,
  host: string,
): InstalledServer {
  const copies = copiesOnDemand(file, "mongodb", files);
  return {
    kind: "mongodb",
    software: NEEDS.mongodb.server,
    port: PORT,
    socketName: "mongodb.sock",
    readyLine: /Waiting for connections/,
    stopSignal: "SIGTERM",
    bootMs: 5000,
    isForked: true,
    env: {
      // The server's own address. A replica set member identifies itself by connecting to each address in the
      // set.
      CACHE_SIM_SELF: `${host}:${PORT}`,
      // See `native/counter.c`.
      CACHE_SIM_COUNTER: "mongod",
    },
    args: ({ data, socket }) => [
      `--dbpath=${data}`,
      `--bind_ip=${socket}`,
      ...(replicaSet === undefined ? [] : [`--replSet=${replicaSet}`, "--oplogSize=990"]),
      "--nounixsocket",
      "--quiet",
      "--wiredTigerCacheSizeGB=0.25",
      `--wiredTigerEngineConfigString=${WIRED_TIGER}`,
      ...Object.entries({ ...PARAMETERS, ...acceptedSettings(data), ...config }).map(
        ([name, value]) => `--setParameter=${name}=${value}`,
      ),
    ],
    readSchema: () => idsOf(copies()),
    prepare(connect) {
      const connection = connect();
      if (replicaSet !== undefined) {
        const members = [{ _id: 0, host: `${host}:${PORT}` }];
        const { errmsg } = askMongodb(connection, "admin", { replSetInitiate: { _id: replicaSet, members } });
        if (errmsg !== undefined) throw new BackendError(`replicaSet: ${errmsg}`);
        if (copies().length + Object.keys(users).length > 0) awaitPrimary(connection);
      }
      for (const [createUser, pwd] of Object.entries(users)) {
        const { errmsg } = askMongodb(connection, "admin", { createUser, pwd, roles: ["root"] });
        if (errmsg !== undefined) throw new BackendError(`users: ${errmsg}`);
      }
      // Load in reverse order, so that the first copy wins if two contain the same database.
      for (const copy of copies().toReversed()) loadCopy(connection, copy);
      connection.close();
      return Promise.resolve([]);
    },
    settingsTargets(connect) {
      const [copy] = copies();
      if (copy?.server === undefined) return [];
      const run = (command: object): Promise<Bson.Document> =>
        Promise.resolve(withConnection(connect(), (connection) => askMongodb(connection, "admin", command)));
      return [
        {
          name: copy.name,
          recorded: copy.server,
          rules: MONGODB_RULES,
          overridden: Object.keys(config ?? {}),
          read: () => mongodbProfile(run),
          set: (name, value) => run(mongodbAssignment(name, value)),
        },
      ];
    },
    query: queryMongodb,
    isHeartbeat,
  };
}

/** Waits until the server is the primary. Each `hello` blocks until the replica set's topology changes. */
function awaitPrimary(connection: ServerConnection): void {
  let hello = askMongodb(connection, "admin", { hello: 1 }, { promoteLongs: false });
  for (let count = 0; hello["isWritablePrimary"] !== true; count++) {
    if (count === 30) throw new BackendError("replicaSet: its member has not become the primary");
    const wait = { topologyVersion: hello["topologyVersion"], maxAwaitTimeMS: 1000 };
    hello = askMongodb(connection, "admin", { hello: 1, ...wait }, { promoteLongs: false });
  }
}

function loadCopy(connection: ServerConnection, { name, body }: Copy): void {
  for (const request of readAll(body, readMongodb)) {
    const reply = exchange(connection, request);
    const { errmsg, code } = reply["writeErrors"]?.[0] ?? reply;
    if (errmsg !== undefined && !HARMLESS_CODES.has(code))
      throw new BackendError(`data: ${name}: ${errmsg}. Install the version of MongoDB that was recorded`);
  }
}

/**
 * Whether the message is a driver's monitoring command. The name of a message's first field is its command.
 */
function isHeartbeat(request: Buffer): boolean {
  if (!isOneOpMsg(request)) return false;
  return HEARTBEATS.has(request.toString("latin1", COMMAND_NAME_AT, request.indexOf(0, COMMAND_NAME_AT)));
}

function queryMongodb(
  connection: ServerConnection,
  request: { readonly collection: string; readonly filter: object },
): unknown {
  const { EJSON } = bson();
  const [, database, collection] = /^([^.]+)\.(.+)$/.exec(request.collection) ?? [];
  if (database === undefined)
    throw new Error(
      `expected a database and a collection, as "shop.orders", got ${JSON.stringify(request.collection)}`,
    );
  const filter: object = EJSON.deserialize(EJSON.serialize(request.filter));
  return EJSON.serialize(findAll(connection, database, collection as string, filter));
}
