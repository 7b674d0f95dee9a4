/** The MongoDB of this computer. */
import { BackendError } from "../../backend-error.ts";
import type { InstalledServer } from "../installed-server.ts";
import type { MongodbSettings } from "./mongodb-machine.ts";
import { askMongodb, queryMongodb } from "../../final-state/query-mongodb.ts";

const PORT = 27_017;
/** Small journal files, since each run copies them. */
const WIRED_TIGER =
  "log=(file_max=1MB,prealloc=false),eviction=(threads_min=1,threads_max=1),session_max=2000,mmap=false";
const PARAMETERS = { diagnosticDataCollectionEnabled: false };

/** @param host the name of its machine */
export function mongodbServer(
  host: string,
  { replicaSet, config, users = {} }: MongodbSettings,
): InstalledServer {
  return {
    kind: "mongodb",
    software: {
      name: "MongoDB",
      programs: ["mongod"],
      packages: { conda: "mongodb" },
    },
    port: PORT,
    socketName: "mongodb.sock",
    readyLine: /Waiting for connections/,
    stopSignal: "SIGTERM",
    bootMs: 5000,
    isForked: true,
    // A member finds itself in its set by connecting to each address.
    env: { CACHE_SIM_SELF: `${host}:${PORT}` },
    args: ({ data, socket }) => [
      `--dbpath=${data}`,
      `--bind_ip=${socket}`,
      ...(replicaSet === undefined ? [] : [`--replSet=${replicaSet}`, "--oplogSize=990"]),
      "--nounixsocket",
      "--quiet",
      "--wiredTigerCacheSizeGB=0.25",
      `--wiredTigerEngineConfigString=${WIRED_TIGER}`,
      ...Object.entries({ ...PARAMETERS, ...config }).map(
        ([name, value]) => `--setParameter=${name}=${value}`,
      ),
    ],
    prepare(connect) {
      for (const [createUser, pwd] of Object.entries(users)) {
        if (replicaSet !== undefined) throw new BackendError("users: with replicaSet, create them in setup");
        const connection = connect();
        const { errmsg } = askMongodb(connection, "admin", { createUser, pwd, roles: ["root"] });
        connection.close();
        if (errmsg !== undefined) throw new BackendError(`users: ${errmsg}`);
      }
      if (replicaSet === undefined) return Promise.resolve([]);
      const connection = connect();
      const members = [{ _id: 0, host: `${host}:${PORT}` }];
      const { errmsg } = askMongodb(connection, "admin", { replSetInitiate: { _id: replicaSet, members } });
      connection.close();
      if (errmsg !== undefined) throw new BackendError(`replicaSet: ${errmsg}`);
      return Promise.resolve([]);
    },
    query: queryMongodb,
  };
}
