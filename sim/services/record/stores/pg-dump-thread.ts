/**
 * PostgreSQL's own `pg_dump`, compiled to WebAssembly. It expects each answer at once, so it has a thread that waits while the parent
 * asks the server. Its package is made for PGlite, of which this offers as much as it uses.
 */
import { type MessagePort, parentPort, receiveMessageOnPort, workerData } from "node:worker_threads";
import { pgDump } from "@electric-sql/pglite-tools/pg_dump";

export interface PgDumpJob {
  /** The arguments of each run. */
  readonly runs: readonly (readonly string[])[];
  /** Set to 1 once the answer is on its way. */
  readonly flag: Int32Array;
}

export type PgDumpMessage = { readonly request: Uint8Array } | { readonly scripts: readonly string[] };

const { runs, flag } = workerData as PgDumpJob;
const port = parentPort as MessagePort;
const [FOLDER, FILE, ENOENT] = [0o4_0700, 0o10_0600, { code: "ENOENT" }];

/** It looks for `.pgpass` and certificates, and finds nothing. */
const FS = {
  lstat(path: string) {
    if (!/^\/(?:pglite|home(?:\/postgres(?:\/\.pgpass)?)?)$/.test(path)) throw ENOENT;
    return { mode: path.endsWith(".pgpass") ? FILE : FOLDER };
  },
  open() {
    throw ENOENT;
  },
  close() {},
  chmod() {},
  utime() {},
};

const pg = {
  Module: { FS },
  query: () => ({ rows: [{}] }),
  exec() {},
  execProtocolRawStream(bytes: Uint8Array, { onRawData }: { onRawData: (answer: Uint8Array) => void }) {
    port.postMessage({ request: bytes.slice() } satisfies PgDumpMessage);
    // The notification of the previous response may arrive only now.
    while (Atomics.load(flag, 0) === 0) Atomics.wait(flag, 0, 0);
    Atomics.store(flag, 0, 0);
    onRawData(receiveMessageOnPort(port)?.message as Uint8Array);
  },
};

const scripts: string[] = [];
for (const args of runs) scripts.push(await (await pgDump({ pg: pg as never, args: [...args] })).text());
port.postMessage({ scripts } satisfies PgDumpMessage);
