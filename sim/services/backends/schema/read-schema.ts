/** What `postgres({ schema })` names, as scripts in the order in which they run. */
import { existsSync, statSync } from "node:fs";
import { BackendError } from "../backend-error.ts";
import { findMigrations, type Reason } from "./migration-folder.ts";
import { binaryDump, readScript, readText, type Script, toScript } from "./script.ts";
import { needsSupabase } from "./supabase.ts";
import { dirname, join, resolve } from "../../nodejs/host/paths.ts";
import type { ServerProfile } from "../settings/profile.ts";

export interface Schema {
  /** The first copy among the scripts, with the profile of its server. */
  readonly original?: { readonly name: string; readonly recorded: ServerProfile };
  readonly scripts: readonly Script[];
  /** Whether it relies on what Supabase has in every database. */
  readonly isSupabase: boolean;
  /** For the user: which files do not run. */
  readonly notes: readonly string[];
}

/** What is a path even if nothing is there: `./my schema.sql`, `/srv/db`, `db/migrations`, `schema.sql`. */
const PATH = /^(?:\.{1,2}\/.*|\/[^\s*]\S*|(?!--)[^\s;('"*./]*[./][^\s;('"*]*)$/;
const NOT_SQL = /\.(?:[cm]?[jt]s|prisma|rb|py|hcl|xml|ya?ml|json)$/;
const DUMP_THEM =
  "run them on a PostgreSQL with their own tool, save it with pg_dump --file schema.sql, and give that file";
const REASONS: Readonly<Record<Reason, string>> = {
  code: `migrations that are not SQL; if the database needs them, ${DUMP_THEM}`,
  down: "down migrations",
  baseline: "replaced by a later baseline",
  unlisted: "not listed in the migration tool's journal or plan file",
  callback: "callbacks of Flyway",
  subfolder: "in a subfolder",
  other: "not SQL",
};

/**
 * @param file of the system, from which paths begin
 * @param schema SQL, or where it is: a file, or a folder of migrations
 * @throws BackendError
 */
export function readSchema(file: string, schema: string): Schema {
  const [base, name] = [dirname(file), schema.trim()];
  if (name === "") return { scripts: [], isSupabase: false, notes: [] };
  const path = resolve(base, name);
  if (!existsSync(path)) {
    if (!PATH.test(name))
      return { scripts: [toScript(base, "schema", schema)], isSupabase: false, notes: [] };
    throw new BackendError(`schema: there is no ${path}; paths are relative to the machine file`);
  }
  const { scripts, notes } = statSync(path).isDirectory() ? readFolder(base, name) : readFile(base, name);
  return { scripts, isSupabase: needsSupabase(path, scripts), notes };
}

function readFile(base: string, name: string): Omit<Schema, "isSupabase"> {
  if (NOT_SQL.test(name)) {
    throw new BackendError(`${name} is not SQL: give the folder of your migrations, or ${DUMP_THEM}`);
  }
  return { scripts: [readScript(base, name)], notes: [] };
}

function readFolder(base: string, name: string): Omit<Schema, "isSupabase"> {
  const path = resolve(base, name);
  if (existsSync(join(path, "toc.dat"))) throw binaryDump(name, "directory");
  const found = findMigrations(path, (file) => readText(base, join(name, file)));
  if (found.files.length === 0) {
    const [code] = [...found.skipped].find(([, reason]) => reason === "code") ?? [];
    throw new BackendError(
      code === undefined
        ? `schema: the folder ${path} has no .sql files that build a schema`
        : `schema: the migrations in ${name} are programs, such as ${code}, and only SQL can run here: ${DUMP_THEM}. ` +
            "Or leave out schema, if your service migrates its database when it starts",
    );
  }
  const scripts = found.files.map((file) => readScript(base, join(name, file)));
  const first = Math.max(
    0,
    scripts.findLastIndex(({ isCheckpoint }) => isCheckpoint),
  );
  const skipped = [
    ...found.skipped,
    ...found.files.slice(0, first).map((file) => [file, "baseline"] as const),
  ];
  const included = new Set(scripts.flatMap(({ steps }) => [...new Set(steps.map(({ file }) => join(file)))]));
  const notes = Object.entries(REASONS).flatMap(([reason, text]) => {
    const files = skipped
      .filter(([file, its]) => its === reason && (its === "baseline" || !included.has(join(name, file))))
      .map(([file]) => file);
    return files.length === 0 ? [] : [`skipped in ${name}: ${files.join(", ")} (${text})`];
  });
  return { scripts: scripts.slice(first), notes };
}
