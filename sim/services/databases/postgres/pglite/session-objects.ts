/**
 * Keeps each client's session objects separate, although all clients share PGlite's one session. Temporary
 * objects are hidden while another client runs. Held cursors and `PREPARE` statements cannot be hidden, so
 * other clients may not use their names.
 */
import { quoted } from "../../sql/quoting.ts";
import { message, rowsOf } from "../wire.ts";
import type { Ask } from "./session-settings.ts";
import type { Feature } from "./used-features.ts";

export interface SessionObjects {
  /** Whether the session owned any objects when it last used the database. */
  has(pid: number): boolean;
  enter(pid: number): void;
  leave(pid: number): void;
  /** Drops a closed session's objects. No session may be using the database at the time. */
  drop(pid: number): void;
  /** Returns the name of another session's cursor or prepared statement, if the SQL uses one. */
  foreignNameIn(sql: string, pid: number): string | undefined;
}

/** The system catalogs that hold temporary objects, with their column name prefixes. */
const CATALOGS = Object.entries({ pg_class: "rel", pg_type: "typ", pg_proc: "pro" });
const TEMPORARY = CATALOGS.map(
  ([catalog, prefix]) => `select '${catalog}', '${prefix}name', oid, ${prefix}name from ${catalog}
    where oid >= 16384 and ${prefix}namespace = pg_my_temp_schema() and ${prefix}name <> 'hidden:' || oid`,
).join(" union all ");
const NAMED = `select format('deallocate %I', name), name from pg_prepared_statements where from_sql
  union all select format('close %I', name), name from pg_cursors where is_holdable`;
/** An OID far above any that PostgreSQL assigns during a run. */
const UNUSED_OID = 4_000_000_000;

/**
 * Builds SQL that moves objects to another schema OID. Hidden objects get a fake one, so that another
 * client's `DISCARD TEMP` keeps them.
 */
const moveDependents = (from: string | number, to: string | number): string =>
  `update pg_depend set refobjid = ${to} where refclassid = 'pg_namespace'::regclass and refobjid = ${from}::oid`;

export function createSessionObjects(ask: Ask, used: ReadonlySet<Feature>): SessionObjects {
  const run = (...statements: readonly string[]) =>
    rowsOf(ask(message("Q", statements.join(";")))) as string[][];
  /** For each session, the statements that restore its hidden temporary objects. */
  const hidden = new Map<number, readonly string[]>();
  /** Held cursors and prepared statements, keyed by the SQL that drops them. */
  let named = new Map<string, { readonly name: string; readonly owner: number }>();

  function hide(pid: number): void {
    const objects = run(TEMPORARY);
    if (objects.length === 0) return;
    const rename = (isHiding: boolean): string[] =>
      objects.map(
        ([catalog, column, oid, name = ""]) =>
          `update ${catalog} set ${column} = ${quoted(isHiding ? `hidden:${oid}` : name)} where oid = ${oid}`,
      );
    run(...rename(true), moveDependents("pg_my_temp_schema()", UNUSED_OID + pid));
    hidden.set(pid, [...rename(false), moveDependents(UNUSED_OID + pid, "pg_my_temp_schema()")]);
  }

  return {
    has: (pid) => hidden.has(pid) || [...named.values()].some(({ owner }) => owner === pid),
    enter(pid) {
      const statements = hidden.get(pid);
      if (statements !== undefined) run(...statements);
      hidden.delete(pid);
    },
    leave(pid) {
      if (used.has("temporary")) hide(pid);
      if (!used.has("named")) return;
      named = new Map(
        run(NAMED).map(([drop = "", name = ""]) => [drop, named.get(drop) ?? { name, owner: pid }]),
      );
    },
    drop(pid) {
      const statements = hidden.get(pid);
      if (statements !== undefined) run(...statements, "discard temp");
      hidden.delete(pid);
      for (const [drop, { owner }] of named) if (owner === pid && named.delete(drop)) run(drop);
    },
    foreignNameIn(sql, pid) {
      if (named.size === 0) return undefined;
      const words = new Set(
        [...sql.matchAll(USES_NAME)].flatMap(([, head = ""]) => head.toLowerCase().split(/[\s"]+/)),
      );
      return [...named.values()].find(({ name, owner }) => owner !== pid && words.has(name.toLowerCase()))
        ?.name;
    },
  };
}

const USES_NAME =
  /(?:^|;)\s*(?:prepare|execute|deallocate|declare|fetch|move|close)\b(.*?)(?=\b(?:as|cursor)\b|[(;]|$)/gis;
