/**
 * A PGlite database (PostgreSQL compiled to WebAssembly). Creating one takes seconds of CPU time, so a
 * process reuses it for all runs and resets it before each. It gets its time and randomness from the caller.
 */
import { WALL_START_MS } from "../../../../engine/world/clocks/machine-clock.ts";
import { matchSettings } from "../../../backends/settings/match-settings.ts";
import { type AppliedSchema, applySchema } from "../schema/apply-schema.ts";
import type { Schema } from "../schema/read-schema.ts";
import { type SendMessages, SchemaSession } from "../schema/session.ts";
import { postgresTarget } from "../settings.ts";
import { encoded, messagesOf, STARTUP } from "../wire.ts";
import { createLibraries, offerExtensions } from "./extensions.ts";
import { emptyFiles, loadPGlite, type PgliteEnvironment } from "./pglite.ts";
import { offerSleep, SESSION_FUNCTIONS } from "./session-functions.ts";
import { takeSnapshot } from "./wasm-snapshot.ts";

export interface Database extends AppliedSchema {
  /** Restores the database to its initial state. */
  reset(): void;
  /** The ParameterStatus messages that each client receives when it connects. */
  readonly parameters: Uint8Array;
  /** Executes complete PostgreSQL protocol messages, and returns the response bytes. */
  answer(messages: Uint8Array, surroundings: PgliteEnvironment): Uint8Array;
  /** Saves the database's current contents. No transaction may be open. */
  save(): Promise<SavedDatabase>;
}

export interface SavedDatabase extends AppliedSchema {
  readonly files: Uint8Array;
}

/** Server arguments. The buffer pool is small, since all database files are in memory anyway. */
const START = ["-c", "shared_buffers=4MB", "-c", "max_connections=100"];
/** A query that triggers PostgreSQL's lazy loading up front, so that it does not happen during a run. */
const WARM_UP = "select to_tsvector('english', 'cats'), pg_sleep(0)";

const EXTENSION_ADVICE =
  'PGlite does not ship it. For vector, install @electric-sql/pglite-pgvector; for others, use postgres({ server: "installed" })';

/** @param from the file from which PGlite is resolved @param startMs the wall time at the start of a run */
export async function createDatabase(
  from: string,
  contents: Schema | SavedDatabase,
  startMs = WALL_START_MS,
): Promise<Database> {
  // Create the empty database at the default start time, because all simulated systems share its files.
  let present = fixedEnvironment(WALL_START_MS);
  const { PGlite, file } = loadPGlite(from, () => present, Math.min(startMs, WALL_START_MS));
  const isSaved = "files" in contents;
  const files = isSaved ? new Uint8Array(contents.files) : await emptyFiles(file, PGlite);
  present = fixedEnvironment(startMs);
  const libraries = createLibraries();
  const database = await PGlite.create({
    startParams: [...PGlite.defaultStartParams, ...START],
    loadDataDir: new Blob([files]),
    extensions: { libraries: libraries.plugin },
  });
  const { FS } = database.Module;
  // Replace the default random devices, which buffer random bytes and would carry them from one run to the
  // next.
  for (const name of ["random", "urandom"]) {
    FS.unlink(`/dev/${name}`);
    FS.createDevice("/dev", name, () => Math.floor(present.random() * 256), null);
  }
  offerSleep(database.Module, (ms) => present.sleep(ms));
  if (!isSaved) await database.exec(SESSION_FUNCTIONS);
  await database.exec(WARM_UP);
  offerExtensions(database.Module, file);
  const exchange = (messages: Uint8Array): Uint8Array => database.execProtocolRawSync(messages);
  const { notes, defaults } = isSaved ? contents : await load(contents, exchange);
  await database.exec("discard all");
  const greeting = messagesOf(database.execProtocolRawSync(STARTUP)).filter(({ type }) => type === "S");
  const restoreLibraries = libraries.reserve(database.Module);
  const restore = takeSnapshot(database.Module);
  return {
    notes,
    defaults,
    async save() {
      present = fixedEnvironment(startMs);
      const latest = await new SchemaSession(exchange).defaults();
      await database.exec("checkpoint");
      const saved = await (await database.dumpDataDir("none")).arrayBuffer();
      return { notes, defaults: latest, files: new Uint8Array(saved) };
    },
    parameters: encoded(greeting),
    reset() {
      restore();
      restoreLibraries();
    },
    answer(messages, surroundings) {
      present = surroundings;
      return database.execProtocolRawSync(messages);
    },
  };
}

/** Applies the schema, and then the settings of the recorded server. */
async function load(schema: Schema, exchange: SendMessages): Promise<AppliedSchema> {
  const applied = await applySchema(schema, exchange, EXTENSION_ADVICE);
  if (schema.original === undefined) return applied;
  const session = new SchemaSession(exchange);
  const select = (sql: string): Promise<string[][]> => session.reconnect().then(() => session.select(sql));
  // Skip the connection limits, because our protocol server counts connections itself.
  const overridden = ["max_connections", "superuser_reserved_connections"];
  const { notes } = await matchSettings(
    postgresTarget(select, { ...schema.original, role: "postgres", overridden }),
  );
  return { notes: [...applied.notes, ...notes], defaults: await session.defaults() };
}

/**
 * Returns a fixed clock and random sequence for use outside of runs, so that every process builds the same
 * database.
 */
export function fixedEnvironment(nowMs: number): PgliteEnvironment {
  let state = 1;
  return {
    nowMs: () => nowMs,
    sleep() {},
    random() {
      state = (state * 48_271) % 2_147_483_647;
      return state / 2_147_483_647;
    },
  };
}
