/** Which files of a folder build a schema, and in which order, by the conventions of the usual migration tools. */
import { readdirSync, statSync } from "node:fs";
import { basename, dirname, join } from "node:path/posix";
import { BackendError } from "../backend-error.ts";

export interface Migrations {
  /** Paths from the folder, in the order in which they run. */
  readonly files: readonly string[];
  /** All others, each with the reason. */
  readonly skipped: ReadonlyMap<string, Reason>;
}

export type Reason = "down" | "code" | "baseline" | "unlisted" | "callback" | "subfolder" | "other";

const SQL = /^[^.].*\.sql$/i;
const CODE = /^(?:V|Migration)?\d.*(?<!\.d)\.(?:[cm]?[jt]s|go|py|rb|java|kt|php|cs|exs|rs)$/;
/** golang-migrate, sqlx and Diesel; yoyo; postgrator; Flyway. */
const DOWN = /(?:^|\.)(?:down|rollback)\.sql$|^\d+\.undo\.|^U\d[\d._]*__/i;
const DOWN_FOLDER = /(?:^|\/)(?:downs?|revert|rollbacks?|undo)\//i;
/** A migration that has a folder of its own: Prisma and Drizzle; Diesel and Hasura. */
const OWN_FOLDER = /\/(?:migration|up)\.sql$/;
/** Beside a folder of migrations: Supabase, Graphile Migrate. */
const BEFORE = /^roles\.sql$/;
const AFTER = /^(?:seeds?|current)\.sql$/;
const FLYWAY_VERSION = /^(?:V|B(?=.*__))(\d+(?:[._]\d+)*)(?:__.*)?\.sql$/;
const FLYWAY_CALLBACK =
  /^(?:before|after)(?:Each)?(?:Migrate|Repeatables|Versioned|Undo|Clean|Info|Validate|Baseline|Repair|Connect)[A-Za-z]*(?=__|\.sql$)/;
/** The callbacks that run, by their rank. Versioned migrations have rank 0, and repeatable ones 3. */
const CALLBACK_RANKS: Readonly<Record<string, number>> = {
  afterConnect: -2,
  beforeMigrate: -1,
  afterVersioned: 1,
  beforeRepeatables: 2,
  afterMigrate: 4,
  afterMigrateApplied: 5,
};
const JOURNAL = "meta/_journal.json";
/** More than a time stamp has. */
const DIGITS_MAX = 30;
/** Symbolic links may form a cycle. */
const DEPTH_MAX = 8;

/** @param readText reads a file by its path from the folder */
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
  // A subfolder without any migration is named as a whole, such as `meta/`.
  const nameOf = (file: string): string => (folders.has(outermost(file)) ? file : outermost(file));
  return { files, skipped: new Map(others.map(([file, reason]) => [nameOf(file), reason])) };
}

/** `a/` for `a/b/c.sql`, and `c.sql` for itself. */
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

/** `1-users-down.sql` goes back only if its counterpart is there: `2-cool-down.sql` may be a migration like any other. */
function isDown(file: string, names: ReadonlySet<string>): boolean {
  if (DOWN.test(basename(file)) || DOWN_FOLDER.test(file)) return true;
  const counterparts = [
    file.replace(/(?<=[-_./]|^)down(?=[-_.])(?!.*[-_./]down[-_.])/, "up"),
    file.replace(/[-_.](?:down|undo|rollback|revert)(?=\.sql$)/, ""),
  ];
  return counterparts.some((other) => other !== file && names.has(other));
}

/** The order in Drizzle's journal or in Sqitch's plan. Null if the folder has neither. */
function listedOrder(names: ReadonlySet<string>, readText: (file: string) => string): string[] | null {
  if (names.has("sqitch.plan")) {
    // A change that is reworked later has a copy of its script, named after a tag in between.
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
  // db-migrate writes a script for each pair of SQL files, which only runs them.
  const sqlFile = join(dirname(file), "sqls", basename(file).replace(/\.js$/, "-up.sql"));
  return CODE.test(basename(file)) && !chosen.has(sqlFile) ? "code" : "other";
}

/** Null for a callback of Flyway that does not run. */
function rankOf(file: string): number | null {
  const name = basename(file);
  const [callback] = FLYWAY_CALLBACK.exec(name) ?? [];
  if (callback !== undefined) return CALLBACK_RANKS[callback] ?? null;
  return name.startsWith("R__") ? 3 : 0;
}

/** Flyway's version as a text that sorts by value. Null for other names. */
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
  // Diesel has written its time stamps with and without dashes.
  return padded(file.replace(/^(\d{4})-(\d\d)-(\d\d)-(\d{6})(?=.*\/)/, "$1$2$3$4"));
}

function padded(text: string): string {
  return text.replaceAll(/\d+/g, (digits) => digits.padStart(DIGITS_MAX, "0"));
}
