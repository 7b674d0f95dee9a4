/**
 * A worker thread that runs `pg_dump` compiled to WebAssembly. It needs synchronous responses, so it blocks
 * while the parent thread queries the server. The package expects PGlite, so we stub the parts of PGlite that
 * it uses.
 */
import { type MessagePort, parentPort, receiveMessageOnPort, workerData } from "node:worker_threads";
import { pgDump } from "@electric-sql/pglite-tools/pg_dump";

export interface PgDumpJob {
  readonly runs: readonly (readonly string[])[];
  /** The parent thread sets this to 1 once it has posted the server's response. */
  readonly flag: Int32Array;
}

export type PgDumpMessage = { readonly request: Uint8Array } | { readonly scripts: readonly string[] };

const { runs, flag } = workerData as PgDumpJob;
const port = parentPort as MessagePort;
const [FOLDER, FILE, ENOENT] = [0o4_0700, 0o10_0600, { code: "ENOENT" }];

/** A fake file system, in which `pg_dump` finds no password or certificates. */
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
    // Wait in a loop, since a late notification for the previous response can wake us early.
    while (Atomics.load(flag, 0) === 0) Atomics.wait(flag, 0, 0);
    Atomics.store(flag, 0, 0);
    onRawData(receiveMessageOnPort(port)?.message as Uint8Array);
  },
};

const scripts: string[] = [];
for (const args of runs) scripts.push(await (await pgDump({ pg: pg as never, args: [...args] })).text());
port.postMessage({ scripts } satisfies PgDumpMessage);
