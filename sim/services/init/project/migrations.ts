/** Finds candidate ways to create and seed a project's tables. A boot then shows which candidate works. */
import { existsSync, readFileSync, statSync } from "node:fs";
import { ignoredAmong } from "../../nodejs/files/git-ignore.ts";
import { readSchema } from "../../databases/postgres/schema/read-schema.ts";
import { BackendError } from "../../backends/backend-error.ts";
import { type Backend, isFile, type Kind, type Launch } from "../draft.ts";
import { follow, launchesOf } from "./commands.ts";
import { readMakefile } from "./makefile.ts";
import { readManifest } from "./manifest.ts";
import { findNamed } from "./own-files.ts";
import { siblingsOf } from "./workspace.ts";
import { join, relative } from "../../nodejs/host/paths.ts";

/**
 * Where to look for SQL. Migrations come first, since a schema dump may be stale and lacks the rows that
 * migrations insert.
 */
const PLACES = [/^supabase$/, /^migrations?$/, /^drizzle$/, /^(?:schema|structure|init|database|db)\.sql$/];
const NOT_FORWARD =
  /^(?:pre|post)|gen|create|make|new|revert|undo|down|rollback|reset|drop|fresh|status|show|list|test/;
const SCRIPTS_MAX = 2;
const SQL_PLACES_MAX = 4;
/** Matches generic setup scripts. They may do anything, so they are tried last. */
const INSTALLS =
  /^(?:bootstrap|setup|(?:init|install|setup)[:_-]?(?:db|database)|(?:db|database)[:_-]?(?:init|install|setup|bootstrap))$/i;
const SQL_BYTES_MAX = 2_000_000;
/**
 * Default commands for projects without a migration script. `sign` is a file or folder that shows that the
 * package is in use.
 */
const USUAL = [
  {
    name: "@adonisjs/lucid",
    sign: "database/migrations",
    migrate: "node ace migration:run --force",
    seed: "node ace db:seed",
  },
  { name: "knex", sign: "knexfile.js", migrate: "knex migrate:latest" },
  { name: "sequelize-cli", sign: ".sequelizerc", migrate: "sequelize-cli db:migrate" },
];

/**
 * Lists the project's own migration tool before plain SQL, because the tool also records which migrations it
 * has applied.
 */
export function findMigrations(folder: string, kind: Kind): Pick<Backend, "migrations" | "seeds"> {
  const scripts = (wanted: RegExp): Launch[][] =>
    [
      ...[...readManifest(folder).scripts.keys()].map((name) => ({ name, runner: ["npm", "run"] })),
      ...[...readMakefile(folder).keys()].map((name) => ({ name, runner: ["make"] })),
    ]
      .filter(({ name }) => wanted.test(name) && !NOT_FORWARD.test(name))
      .map(({ name, runner }) => follow([...runner, name], { folder }))
      // If the script starts no recognized program, use its last command, such as `payload migrate`.
      .map(({ launches, others }) => (launches.length > 0 ? launches : others.slice(-1)))
      .filter((launches) => launches.length > 0);
  const sql =
    kind === "mongodb"
      ? []
      : [folder, ...siblingsOf(folder)]
          .flatMap((each) => PLACES.flatMap((place) => findNamed(each, place)))
          .filter(hasSql);
  const { dependencies, devDependencies } = readManifest(folder);
  const usual = USUAL.find(
    ({ name, sign }) =>
      [...dependencies, ...devDependencies].includes(name) && existsSync(join(folder, sign)),
  );
  const own = scripts(/migrat|^db:(?:init|setup)$/).slice(0, SCRIPTS_MAX);
  const known = [
    ...(own.length === 0 && usual !== undefined ? [launchesOf(usual.migrate, folder)] : own),
    ...sql.slice(0, SQL_PLACES_MAX),
  ];
  const dumps = known.length > 0 ? [] : dumpsIn(folder).filter(({ dialect }) => dialect === kind);
  return {
    migrations:
      known.length > 0
        ? known
        : [...dumps.slice(0, 1).map(({ path }) => path), ...scripts(INSTALLS).slice(0, 1)],
    seeds:
      scripts(/seed/)[0] ??
      scripts(/^(?:data|db):(?:import|load|populate|fill)$/)[0] ??
      launchesOf(usual?.seed ?? "", folder),
  };
}

/** Finds SQL files that create tables, in the project folder or one level below. SQLite files are skipped. */
function dumpsIn(folder: string): { path: string; dialect: Kind }[] {
  const paths = findNamed(folder, /\.sql$/).filter(
    (path) =>
      relative(folder, path).split("/").length <= 2 && isFile(path) && statSync(path).size <= SQL_BYTES_MAX,
  );
  // Skip git-ignored files, which may be backups of real data.
  const ignored = ignoredAmong(paths);
  return paths.flatMap((path) => {
    const text = ignored.has(path) ? "" : readFileSync(path, "utf8");
    const isSqlite = /\bautoincrement\b/i.test(text) || /sqlite/i.test(relative(folder, path));
    if (isSqlite || !/\bcreate\s+table\b/i.test(text)) return [];
    return {
      path,
      dialect: /\bauto_increment\b|\bengine\s*=|\btable[^(\n]*`/i.test(text) ? "mysql" : "postgres",
    };
  });
}

export const sqlDialectIn = (folder: string): Kind | undefined => dumpsIn(folder)[0]?.dialect;

export function hasSql(path: string): boolean {
  if (!existsSync(path)) return false;
  try {
    return path.endsWith(".sql") || readSchema(path, path).scripts.length > 0;
  } catch (error) {
    if (error instanceof BackendError) return false;
    throw error;
  }
}
