/** The MongoDB of this computer. */
import { ShelfError } from "../../shelf-error.ts";
import type { InstalledServer } from "../installed-server.ts";
import type { MongodbSettings } from "./mongodb-machine.ts";

const PORT = 27_017;
/** Small journal files, since each run copies them. */
const WIRED_TIGER =
  "log=(file_max=1MB,prealloc=false),eviction=(threads_min=1,threads_max=1),session_max=2000,mmap=false";
const PARAMETERS = { diagnosticDataCollectionEnabled: false };

/** @param host the name of its machine */
export function mongodbServer(host: string, { replicaSet, config }: MongodbSettings): InstalledServer {
  return {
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
      if (replicaSet === undefined) return Promise.resolve([]);
      const connection = connect();
      const members = [{ _id: 0, host: `${host}:${PORT}` }];
      const answer = connection.ask(
        commandOf({ replSetInitiate: { _id: replicaSet, members } }),
        (bytes) => bytes.length > 0,
      );
      connection.close();
      const at = answer.indexOf(ERROR_FIELD);
      if (at < 0) return Promise.resolve([]);
      throw new ShelfError(
        `replicaSet: ${answer.toString("utf8", at + ERROR_FIELD.length + 4).split("\0")[0]}`,
      );
    },
  };
}

const OP_MSG = 2013;
const ERROR_FIELD = "errmsg\0";
const TYPE = { string: 2, document: 3, array: 4, int32: 16 };

const int32s = (...numbers: readonly number[]): Buffer => Buffer.from(Int32Array.from(numbers).buffer);

function commandOf(command: object): Buffer {
  const rest = Buffer.concat([int32s(1, 0, OP_MSG, 0), Buffer.of(0), bsonOf({ ...command, $db: "admin" })]);
  return Buffer.concat([int32s(rest.length + 4), rest]);
}

/** Only for strings, small integers, arrays and documents. */
function bsonOf(document: object): Buffer {
  const fields = Object.entries(document).flatMap(([name, value]: [string, string | number | object]) => {
    const field = (type: number, ...bytes: Buffer[]) => [Buffer.of(type), Buffer.from(`${name}\0`), ...bytes];
    if (typeof value === "number") return field(TYPE.int32, int32s(value));
    if (typeof value === "object")
      return field(Array.isArray(value) ? TYPE.array : TYPE.document, bsonOf(value));
    return field(TYPE.string, int32s(Buffer.byteLength(value) + 1), Buffer.from(`${value}\0`));
  });
  const rest = Buffer.concat([...fields, Buffer.of(0)]);
  return Buffer.concat([int32s(rest.length + 4), rest]);
}
