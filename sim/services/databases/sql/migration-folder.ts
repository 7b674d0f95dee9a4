/**
 * Finds the migration files in a folder and their order, following the conventions of common migration tools.
 */
import { readdirSync, statSync } from "node:fs";
import { basename, dirname, join } from "node:path/posix";
import { BackendError } from "../../backends/backend-error.ts";

export interface Migrations {
  /** The migration files in the order in which they run, relative to the folder. */
  readonly files: readonly string[];
  /** The files that do not run, each with the reason. */
  readonly skipped: ReadonlyMap<string, Reason>;
}

export type Reason = "down" | "code" | "baseline" | "unlisted" | "callback" | "subfolder" | "other";

const SQL = /^[^.].*\.sql$/i;
const CODE = /^(?:V|Migration)?\d.*(?<!\.d)\.(?:[cm]?[jt]s|go|py|rb|java|kt|php|cs|exs|rs)$/;
/** Matches the down migration file names of golang-migrate, sqlx, Diesel, yoyo, postgrator and Flyway. */
const DOWN = /(?:^|\.)(?:down|rollback)\.sql$|^\d+\.undo\.|^U\d[\d._]*__/i;
const DOWN_FOLDER = /(?:^|\/)(?:downs?|revert|rollbacks?|undo)\//i;
/** Matches a migration that has its own folder, as in Prisma, Drizzle, Diesel and Hasura. */
const OWN_FOLDER = /\/(?:migration|up)\.sql$/;
/**
 * Files next to the migrations folder that run before or after the migrations, in Supabase and Graphile
 * Migrate.
 */
const BEFORE = /^roles\.sql$/;
const AFTER = /^(?:seeds?|current)\.sql$/;
const FLYWAY_VERSION = /^(?:V|B(?=.*__))(\d+(?:[._]\d+)*)(?:__.*)?\.sql$/;
const FLYWAY_CALLBACK =
  /^(?:before|after)(?:Each)?(?:Migrate|Repeatables|Versioned|Undo|Clean|Info|Validate|Baseline|Repair|Connect)[A-Za-z]*(?=__|\.sql$)/;
/**
 * The sort rank of each Flyway callback that runs. Versioned migrations have rank 0, and repeatable ones
 * rank 3.
 */
const CALLBACK_RANKS: Readonly<Record<string, number>> = {
  afterConnect: -2,
  beforeMigrate: -1,
  afterVersioned: 1,
  beforeRepeatables: 2,
  afterMigrate: 4,
  afterMigrateApplied: 5,
};
const JOURNAL = "meta/_journal.json";
/** Numbers in file names are padded to this length for sorting. It exceeds the length of any timestamp. */
const DIGITS_MAX = 30;
/** Limits the folder depth, since symbolic links may form a cycle. */
const DEPTH_MAX = 8;

/** @param readText reads a file, given its path relative to the folder */
export function findMigrations(folder: string, readText: (file: string) => string): Migrations {
  const all = filesIn(folder, 0);
  const skipped = new Map<string, Reason>();
  const files = choose(all, readText, (file, reason) => skipped.set(file, reason));
  const chosen = new Set(files);
  const others = all
    .filter((file) => !chosen.has(file))
    .map((file) => [file, skipped.get(file) ?? reasonFor(file, chosen)] as const);
  const migrations = [...files, ...others.flatMap(([file, reason]) => (reason === "other" ? [] : [file]))];
  const folders = new Set(migrations.map(outermost));
  // A subfolder without migrations is reported once as a whole, such as `meta/`, rather than file by file.
  const nameOf = (file: string): string => (folders.has(outermost(file)) ? file : outermost(file));
  return { files, skipped: new Map(others.map(([file, reason]) => [nameOf(file), reason])) };
}

/** Returns a path's first component: `a/` for `a/b/c.sql`, and `c.sql` for `c.sql`. */
function outermost(file: string): string {
  return file.replace(/(?<=\/).*/s, "");
}

function filesIn(folder: string, depth: number): string[] {
  return readdirSync(folder)
    .toSorted()
    .flatMap((name) => {
      if (name === "node_modules" || (name.startsWith(".") && !name.endsWith(".sql"))) return [];
      const path = join(folder, name);
      if (!statSync(path, { throwIfNoEntry: false })?.isDirectory()) return [name];
      const inner = depth < DEPTH_MAX ? filesIn(path, depth + 1) : [];
      return inner.map((file) => `${name}/${file}`);
    });
}

function choose(
  all: readonly string[],
  readText: (file: string) => string,
  skip: (file: string, reason: Reason) => void,
): string[] {
  const keep = (files: readonly string[], reason: Reason, isKept: (file: string) => boolean): string[] => {
    for (const file of files) if (!isKept(file)) skip(file, reason);
    return files.filter(isKept);
  };
  const names = new Set(all);
  const ups = keep(all.filter(isSql), "down", (file) => !isDown(file, names));
  const listed = listedOrder(names, readText);
  if (listed !== null) {
    keep(ups, "unlisted", (file) => listed.includes(file));
    return listed;
  }
  const top = ups.filter((file) => !file.includes("/"));
  const inner = ["migrations/", "committed/"].find((name) => all.some((file) => file.startsWith(name)));
  if (inner !== undefined && top.every((file) => BEFORE.test(file) || AFTER.test(file))) {
    const files = choose(
      all.filter((file) => file.startsWith(inner)).map((file) => file.slice(inner.length)),
      (file) => readText(inner + file),
      (file, reason) => skip(inner + file, reason),
    ).map((file) => inner + file);
    if (files.length === 0) return [];
    return [...top.filter((file) => BEFORE.test(file)), ...files, ...top.filter((file) => AFTER.test(file))];
  }
  const isFlyway = ups.some((file) => versionOf(file) !== null);
  const ownFolders = new Set(ups.filter((file) => OWN_FOLDER.test(file)).map(dirname));
  const inScope = keep(ups, "subfolder", (file) => {
    if (!file.includes("/") || OWN_FOLDER.test(file)) return true;
    if (isFlyway && (versionOf(file) !== null || rankOf(file) !== 0)) return true;
    return top.length === 0 && ownFolders.size === 0;
  });
  const inOrder = keep(inScope, "callback", (file) => rankOf(file) !== null).toSorted(compareMigrations);
  const baseline = inOrder.findLast((file) => versionOf(file) !== null && basename(file).startsWith("B"));
  const since = baseline === undefined ? null : versionOf(baseline);
  return keep(inOrder, "baseline", (file) => {
    const version = versionOf(file);
    return since === null || version === null || version > since || file === baseline;
  });
}

function isSql(file: string): boolean {
  return SQL.test(basename(file));
}

/**
 * Whether a file is a down migration. `1-users-down.sql` needs a matching up file, since `2-cool-down.sql`
 * may be a normal one.
 */
function isDown(file: string, names: ReadonlySet<string>): boolean {
  if (DOWN.test(basename(file)) || DOWN_FOLDER.test(file)) return true;
  const counterparts = [
    file.replace(/(?<=[-_./]|^)down(?=[-_.])(?!.*[-_./]down[-_.])/, "up"),
    file.replace(/[-_.](?:down|undo|rollback|revert)(?=\.sql$)/, ""),
  ];
  return counterparts.some((other) => other !== file && names.has(other));
}

/** Returns the migration order from Drizzle's journal or Sqitch's plan, or null if the folder has neither. */
function listedOrder(names: ReadonlySet<string>, readText: (file: string) => string): string[] | null {
  if (names.has("sqitch.plan")) {
    // If a Sqitch change is reworked later, its earlier script is kept in a file named after a tag between
    // the two entries.
    const entries: readonly string[] = readText("sqitch.plan").match(/(?<=^[ \t]*\+?)[^\s%#+-]\S*/gm) ?? [];
    return entries.flatMap((name, index) => {
      if (name.startsWith("@")) return [];
      const next = entries.indexOf(name, index + 1);
      const tags = next < 0 ? [] : entries.slice(index, next).filter((entry) => entry.startsWith("@"));
      const copy = tags.map((tag) => `deploy/${name}${tag}.sql`).find((file) => names.has(file));
      return [copy ?? `deploy/${name}.sql`];
    });
  }
  if (!names.has(JOURNAL)) return null;
  const text = readText(JOURNAL);
  try {
    const { entries } = JSON.parse(text) as { readonly entries: readonly { readonly tag: string }[] };
    return entries.map(({ tag }) => `${tag}.sql`);
  } catch (error) {
    throw new BackendError(`schema: ${JOURNAL} is not a journal of Drizzle: ${(error as Error).message}`);
  }
}

function reasonFor(file: string, chosen: ReadonlySet<string>): Reason {
  if (isSql(file)) return "subfolder";
  // db-migrate generates a JavaScript wrapper for each pair of SQL files. It only runs them, so it is not a
  // code migration.
  const sqlFile = join(dirname(file), "sqls", basename(file).replace(/\.js$/, "-up.sql"));
  return CODE.test(basename(file)) && !chosen.has(sqlFile) ? "code" : "other";
}

/** Returns a file's sort rank, or null for a Flyway callback that does not run. */
function rankOf(file: string): number | null {
  const name = basename(file);
  const [callback] = FLYWAY_CALLBACK.exec(name) ?? [];
  if (callback !== undefined) return CALLBACK_RANKS[callback] ?? null;
  return name.startsWith("R__") ? 3 : 0;
}

/**
 * Returns the Flyway version in a file name, padded so that it sorts numerically. Returns null if there is
 * none.
 */
function versionOf(file: string): string | null {
  const [, version] = FLYWAY_VERSION.exec(basename(file)) ?? [];
  return version === undefined ? null : padded(version.replaceAll("_", ".").replace(/(?:\.0+)+$/, ""));
}

function compareMigrations(a: string, b: string): number {
  const [first, second] = [sortKey(a), sortKey(b)];
  return (rankOf(a) ?? 0) - (rankOf(b) ?? 0) || Number(first > second) - Number(first < second);
}

function sortKey(file: string): string {
  // Flyway compares the descriptions of repeatable migrations and callbacks as plain text.
  if (rankOf(file) !== 0) return basename(file).slice(0, -".sql".length).replaceAll("_", " ");
  const version = versionOf(file);
  if (version !== null) return `V${version} `;
  // Remove the dashes from Diesel's timestamps, since it has written them both with and without.
  return padded(file.replace(/^(\d{4})-(\d\d)-(\d\d)-(\d{6})(?=.*\/)/, "$1$2$3$4"));
}

function padded(text: string): string {
  return text.replaceAll(/\d+/g, (digits) => digits.padStart(DIGITS_MAX, "0"));
}
