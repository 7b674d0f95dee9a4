/** Reads the `schema` option of `postgres()` into an ordered list of scripts. */
import { existsSync, statSync } from "node:fs";
import { BackendError } from "../../../backends/backend-error.ts";
import { findMigrations, type Reason } from "../../sql/migration-folder.ts";
import { binaryDump, readScript, readText, type Script, toScript } from "./script.ts";
import { needsSupabase } from "./supabase.ts";
import { dirname, join, resolve } from "../../../nodejs/host/paths.ts";
import type { ServerProfile } from "../../../backends/settings/profile.ts";

export interface Schema {
  /** The name and the recorded server profile of the first database copy among the scripts. */
  readonly original?: { readonly name: string; readonly recorded: ServerProfile };
  readonly scripts: readonly Script[];
  /** Whether the schema relies on objects that Supabase provides in every database. */
  readonly isSupabase: boolean;
  /** Messages that tell the user which files were skipped. */
  readonly notes: readonly string[];
}

/**
 * Matches text that is a path rather than SQL, even if no such file exists: `./my schema.sql`, `/srv/db`,
 * `schema.sql`.
 */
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
 * @param file the machine file, which paths are relative to
 * @param schema SQL text, or the path of an SQL file or a migrations folder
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
