/** How a project creates and fills its tables. These are candidates: a boot shows which one works. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { readSchema } from "../../backends/schema/read-schema.ts";
import { BackendError } from "../../backends/backend-error.ts";
import type { Backend, Kind, Launch } from "../draft.ts";
import { launchesOf } from "./commands.ts";
import { readManifest } from "./manifest.ts";
import { findNamed } from "./own-files.ts";
import { siblingsOf } from "./workspace.ts";

/** Migrations come first: a dump beside them may be out of date, and lacks the rows that they insert. */
const PLACES = [/^supabase$/, /^migrations?$/, /^drizzle$/, /^(?:schema|structure|init|database|db)\.sql$/];
const NOT_FORWARD =
  /^(?:pre|post)|gen|create|make|new|revert|undo|down|rollback|reset|drop|fresh|status|show|list|test/;
const SCRIPTS_MAX = 2;
/** For projects without a script: a package, the folder or file that shows its use, and its commands. */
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

/** The project's own tool comes first, since it also records what it has applied. */
export function findMigrations(folder: string, kind: Kind): Pick<Backend, "migrations" | "seeds"> {
  const scripts = (wanted: RegExp): Launch[][] =>
    [...readManifest(folder).scripts.keys()]
      .filter((name) => wanted.test(name) && !NOT_FORWARD.test(name))
      .map((name) => launchesOf(["npm", "run", name], folder))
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
  return {
    migrations: [
      ...(own.length === 0 && usual !== undefined ? [launchesOf(usual.migrate, folder)] : own),
      ...sql.slice(0, 1),
    ],
    seeds:
      scripts(/seed/)[0] ??
      scripts(/^(?:data|db):(?:import|load|populate|fill)$/)[0] ??
      launchesOf(usual?.seed ?? "", folder),
  };
}

export function hasSql(path: string): boolean {
  if (!existsSync(path)) return false;
  try {
    return path.endsWith(".sql") || readSchema(path, path).scripts.length > 0;
  } catch (error) {
    if (error instanceof BackendError) return false;
    throw error;
  }
}
