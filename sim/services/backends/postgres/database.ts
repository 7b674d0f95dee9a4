/**
 * PostgreSQL itself, compiled to WebAssembly (PGlite). Making one takes seconds of processor time, so a process keeps it for all of its
 * runs, and each of them finds it exactly as it was in the beginning. It uses the time and randomness of its caller.
 */
import { WALL_START_MS } from "../../../engine/world/clocks/machine-clock.ts";
import { applySchema, type AppliedSchema } from "../schema/apply-schema.ts";
import type { Schema } from "../schema/read-schema.ts";
import { type Exchange, Session } from "../schema/session.ts";
import { createLibraries, offerExtensions } from "./extensions.ts";
import { emptyFiles, loadPGlite, type Surroundings } from "./pglite.ts";
import { message, messagesOf, STARTUP } from "../../wire/postgres.ts";
import { offerSleep, SESSION_FUNCTIONS } from "./session-functions.ts";
import { takeSnapshot } from "./wasm-snapshot.ts";
import { matchSettings } from "../settings/match-settings.ts";
import { postgresTarget } from "../settings/postgres.ts";

export interface Database extends AppliedSchema {
  /** Makes it as it was in the beginning, with its schema and nothing else. */
  reset(): void;
  /** What it tells each client at first of its settings, as messages. */
  readonly parameters: Uint8Array;
  /** Answers whole messages of PostgreSQL's protocol. */
  answer(messages: Uint8Array, surroundings: Surroundings): Uint8Array;
  /** What it holds now. No transaction may be open. */
  save(): Promise<SavedDatabase>;
}

export interface SavedDatabase extends AppliedSchema {
  readonly files: Uint8Array;
}

/** Small, since all of its files are in memory anyway. */
const START = ["-c", "shared_buffers=4MB", "-c", "max_connections=100"];
/** Loads what PostgreSQL would otherwise load when somebody needs it first. */
const WARM_UP = "select to_tsvector('english', 'cats'), pg_sleep(0)";

const EXTENSION_ADVICE =
  'PGlite does not ship it. For vector, install @electric-sql/pglite-pgvector; for others, use postgres({ server: "installed" })';

/** @param from the file that asks for it @param startMs the wall time at the start of a run */
export async function createDatabase(
  from: string,
  contents: Schema | SavedDatabase,
  startMs = WALL_START_MS,
): Promise<Database> {
  // All systems share the empty files.
  let present = beginning(WALL_START_MS);
  const { PGlite, file } = loadPGlite(from, () => present, Math.min(startMs, WALL_START_MS));
  const isSaved = "files" in contents;
  const files = isSaved ? new Uint8Array(contents.files) : await emptyFiles(file, PGlite);
  present = beginning(startMs);
  const libraries = createLibraries();
  const database = await PGlite.create({
    startParams: [...PGlite.defaultStartParams, ...START],
    loadDataDir: new Blob([files]),
    extensions: { libraries: libraries.plugin },
  });
  const { FS } = database.Module;
  // The usual ones draw many numbers at once, and keep them from one run to the next.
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
      present = beginning(startMs);
      const latest = await new Session(exchange).defaults();
      await database.exec("checkpoint");
      const saved = await (await database.dumpDataDir("none")).arrayBuffer();
      return { notes, defaults: latest, files: new Uint8Array(saved) };
    },
    parameters: Buffer.concat(greeting.map(({ type, body }) => message(type, body))),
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
async function load(schema: Schema, exchange: Exchange): Promise<AppliedSchema> {
  const applied = await applySchema(schema, exchange, EXTENSION_ADVICE);
  if (schema.original === undefined) return applied;
  const session = new Session(exchange);
  const select = (sql: string): Promise<string[][]> => session.reconnect().then(() => session.select(sql));
  // The machine counts connections itself.
  const overridden = ["max_connections", "superuser_reserved_connections"];
  const { notes } = await matchSettings(
    postgresTarget(select, { ...schema.original, role: "postgres", overridden }),
  );
  return { notes: [...applied.notes, ...notes], defaults: await session.defaults() };
}

/** The same in each process, until a run begins. */
export function beginning(nowMs: number): Surroundings {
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
