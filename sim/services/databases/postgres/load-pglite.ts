/** Loads a `postgres()` machine that runs on PGlite. */
import { isMainThread } from "node:worker_threads";
import { hashOf } from "../../../engine/files/disk-cache.ts";
import { type BackendMachine, loadBackendProgram } from "../../backends/backend-machine.ts";
import { readCopies } from "../../backends/copies.ts";
import { type ServerAccess, UnavailableError } from "../../backends/store-access.ts";
import { cachedResult } from "../../nodejs/files/cached-result.ts";
import { type ProgramInstance, runningInstance } from "../../nodejs/program-instance.ts";
import { quoted } from "../sql/quoting.ts";
import type { PostgresSettings } from "./machine.ts";
import { fixedEnvironment, createDatabase, type Database } from "./pglite/database.ts";
import { findPGlite, versionOf } from "./pglite/pglite.ts";
import type { Borrow, serve } from "./pglite/postgres-server.ts";
import type { PostgresSetup } from "./pglite/run-setup.ts";
import { USE_INSTALLED } from "./pglite/session-functions.ts";
import { queryPostgres } from "./query-rows.ts";
import { copiesForPglite, withCopies } from "./schema/load-copy.ts";
import { readSchema } from "./schema/read-schema.ts";
import { message, rollbackMessages } from "./wire.ts";

/** @param file the machine file, which paths are relative to */
export async function loadPostgres(
  file: string,
  settings: PostgresSettings,
  setup: PostgresSetup,
): Promise<BackendMachine> {
  const { startMs } = setup;
  const schema = withCopies(
    readSchema(file, settings.schema ?? ""),
    copiesForPglite(readCopies(file, "postgres", settings.data)),
  );
  const { connectionsMax = Number(schema.original?.recorded.settings["max_connections"] ?? 100) } = settings;
  const server = await loadBackendProgram("postgres-server");
  const main = findPGlite(file);
  const schemaId = hashOf(JSON.stringify([main, versionOf(main), schema, startMs]));
  const saved =
    setup.steps.length === 0
      ? undefined
      : await cachedResult(["PGlite after setup", schemaId, setup], async () => {
          // Imported lazily: simulated programs may import this file via `cache-sim/node`, and cannot load
          // the runner.
          const { runSetup } = await import("./pglite/run-setup.ts");
          const made = await runSetup(await createDatabase(file, schema, startMs), server, setup);
          return { ...made, id: hashOf(made.files) };
        });
  const id = saved?.id ?? schemaId;
  let creating: Promise<Database> | undefined;
  let database: Database;
  const prepare = async (): Promise<void> =>
    void (database = await (creating ??= createDatabase(file, saved ?? schema, startMs)));
  // Keep the schema's notes on disk, so that a later command that only needs the notes does not have to
  // create the database.
  const notes =
    saved !== undefined || schema.scripts.length === 0
      ? (saved ?? schema).notes
      : await cachedResult(["PGlite", id], () => prepare().then(() => database.notes), { readsFiles: false });
  // A worker thread creates the database now, so that this does not count toward the time limit of its first
  // run.
  if (!isMainThread) await prepare();
  const machine: BackendMachine = () => {
    let isRecovering = false;
    let instance: ProgramInstance | null = null;
    let borrow: Borrow | null = null;
    let trafficCount = 0;
    function ask(messages: Uint8Array | string): Buffer {
      if (borrow === null || instance?.isOver !== false) throw new UnavailableError("it is down");
      const answer = borrow(Buffer.from(messages));
      if (answer === null) throw new UnavailableError("a transaction of a client is open");
      return answer;
    }
    const store: ServerAccess = {
      kind: "postgres",
      beforeClient: null,
      trafficCount: () => trafficCount,
      use: (work) => work(ask, false),
    };
    return {
      ...server,
      store,
      keep() {
        const wallMs = instance?.isOver === false ? instance.machine.timers.now().wallMs : null;
        function askAlone(messages: Uint8Array): Buffer {
          if (wallMs === null) throw new Error("it is down at the end of the run");
          const surroundings = fixedEnvironment(wallMs);
          const exchange = (bytes: Uint8Array): Uint8Array => database.answer(bytes, surroundings);
          // Reset the session first, because all clients have shared it.
          exchange(Buffer.concat([...rollbackMessages(), message("Q", "discard all")]));
          for (const [name = "", value = ""] of database.defaults)
            exchange(message("Q", `select set_config(${quoted(name)}, ${quoted(value)}, false)`));
          return Buffer.from(exchange(messages));
        }
        borrow = askAlone;
        return { kind: "postgres", query: (sql) => queryPostgres(askAlone, sql) };
      },
      async start(modules) {
        instance = runningInstance();
        borrow = null;
        if (!isRecovering) database.reset();
        const module = (await server.start(modules)) as { readonly serve: typeof serve };
        borrow = module.serve(database, {
          connectionsMax,
          isRecovering,
          beforeTurn: () => store.beforeClient?.(),
          asked: () => trafficCount++,
        });
        isRecovering = true;
        return module;
      },
    };
  };
  const realProblem = saved && `the setup of PGlite works only in simulated runs: use ${USE_INSTALLED}`;
  return Object.assign(machine, { id, notes, hashed: saved?.hashed, prepare, realProblem });
}
