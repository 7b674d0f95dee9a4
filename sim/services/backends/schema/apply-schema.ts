/**
 * Runs a schema, statement by statement. A migration is one transaction, as most tools have it. A dump, and a file with its own
 * `BEGIN`, run as in psql. PostgreSQL's own errors decide the rest: which statement cannot run in a transaction, and which role is
 * missing.
 */
import { BackendError } from "../backend-error.ts";
import { quotedName, runStepOfCopy } from "./load-copy.ts";
import { isAboutStorage, onOwnDatabase } from "./one-database.ts";
import type { Schema } from "./read-schema.ts";
import { CONNECT, type Script, type SchemaStep, toScript } from "./script.ts";
import { AS_SUPERUSER, type Exchange, Session, type SqlError } from "./session.ts";
import { HOSTED_EXTENSION, SUPABASE_NOTE, SUPABASE_SCHEMAS, SUPABASE_SQL } from "./supabase.ts";

export interface AppliedSchema {
  /** For the user: what was skipped or added. */
  readonly notes: readonly string[];
  /** The names and values of the settings that the schema has made the default. */
  readonly defaults: readonly (readonly string[])[];
}

const CONTROL = /^(?:begin|start|commit|end|rollback|abort|savepoint|release|(?:set|prepare) transaction)\b/;
/**
 * The statement may work once the transaction is over: it runs only outside of one, commits by itself, uses a new value of an enum,
 * alters a table with pending triggers, or finds the lock table full.
 */
const NEEDS_COMMIT: ReadonlySet<string> = new Set(["25001", "2D000", "55P04", "55006", "53200"]);
const RESET_USER = /^(?:reset session authorization|set session authorization default)$/;
const MISSING_ROLE = /^role "(.+)" does not exist$/s;
const EXISTING_ROLE = /^role "(.+)" already exists$/s;
const MISSING_EXTENSION = /^extension ".+" is not available$|^could not open extension control file/;

interface Progress {
  readonly session: Session;
  readonly isSupabase: boolean;
  readonly notes: string[];
  /** Those that the schema uses and has not created. */
  readonly roles: Set<string>;
  /** The errors for the extensions of a copy that the server lacks. */
  readonly lacking: string[];
  /** What to do about an extension that the server lacks. */
  readonly extensionAdvice: string;
}

/** @throws BackendError with the file and the line of the statement that fails */
export async function applySchema(
  { scripts, isSupabase, notes }: Schema,
  exchange: Exchange,
  extensionAdvice: string,
): Promise<AppliedSchema> {
  if (scripts.length === 0) return { notes, defaults: [] };
  const session = new Session(exchange);
  const progress: Progress = {
    session,
    isSupabase,
    notes: [...notes],
    roles: new Set(),
    lacking: [],
    extensionAdvice,
  };
  if (isSupabase) {
    await runScript(progress, toScript("", "the stand-ins for Supabase", SUPABASE_SQL));
    progress.notes.push(SUPABASE_NOTE);
  }
  for (const script of scripts) await runScript(progress, script);
  await session.discard();
  if (progress.roles.size > 0) {
    progress.notes.push(`created roles that the schema uses: ${[...progress.roles].join(", ")}`);
  }
  if (!(await hasTable(progress))) progress.notes.push("the schema has run, and the database has no table");
  return { notes: progress.notes, defaults: await session.defaults() };
}

async function runScript(progress: Progress, script: Script): Promise<void> {
  const { session } = progress;
  const { name, steps, isDump } = script;
  const isWrapped = !isDump && !steps.some(isControl);
  if (script.isCutOff)
    progress.notes.push(`${name} may be cut off: it lacks the comment with which pg_dump ends`);
  const storage = steps.filter(isAboutStorage);
  if (storage.length > 0)
    progress.notes.push(
      skipped(storage, "the simulated server has one database, which clients reach under any database name"),
    );
  for (const step of steps) {
    if (step.sql === CONNECT) {
      if (isWrapped) await commit(session, step);
      await session.reconnect();
    } else if (!isAboutStorage(step) && !isClientEncoding(step)) {
      if (isWrapped && !session.isInTransaction) await session.run("begin");
      await (script.copyInto === undefined
        ? runStep(progress, step, { isDump, isWrapped })
        : runCopied(progress, step, script.copyInto));
    }
  }
  const last = steps.at(-1);
  if (last === undefined) return;
  if (isWrapped) await commit(session, last);
  if (session.isInTransaction) {
    const { file, line } = steps.findLast(isControl) ?? last;
    throw new BackendError(`${file}:${line}: ${name} ends in an open transaction: add COMMIT`);
  }
  // A dump empties the search path, which the migrations after it need.
  if (isDump) await session.reconnect();
}

async function runStep(
  progress: Progress,
  step: SchemaStep,
  { isDump, isWrapped }: { readonly isDump: boolean; readonly isWrapped: boolean },
): Promise<void> {
  const { session, roles } = progress;
  let sql = RESET_USER.test(step.words.join(" ")) ? AS_SUPERUSER : onOwnDatabase(step);
  for (;;) {
    const error = await (isControl(step) ? session.run(sql) : session.attempt(sql, step.rows?.text));
    if (error === null) return;
    await session.undo();
    if (isDump && isHarmlessInDump(step, error)) return;
    const [, missing] = MISSING_ROLE.exec(error.text) ?? [];
    const [, existing = ""] = EXISTING_ROLE.exec(error.text) ?? [];
    if (missing !== undefined && !roles.has(missing) && (await createRole(session, missing, step))) {
      roles.add(missing);
    } else if (/^create\b/i.test(sql) && (roles.delete(existing) || existing === "postgres")) {
      sql = `alter ${sql.slice("create".length)}`;
    } else if (isWrapped && session.isInTransaction && NEEDS_COMMIT.has(error.code)) {
      await commit(session, step);
    } else if (progress.isSupabase && MISSING_EXTENSION.test(error.text) && HOSTED_EXTENSION.test(sql)) {
      return void progress.notes.push(skipped([step], "only Supabase has this extension"));
    } else {
      const hint = MISSING_EXTENSION.test(error.text) ? progress.extensionAdvice : error.hint;
      throw failure({ ...step, sql }, { ...error, hint });
    }
  }
}

async function runCopied(
  { session, notes, lacking, extensionAdvice }: Progress,
  step: SchemaStep,
  database: string,
): Promise<void> {
  const error = await runStepOfCopy(
    session,
    { ...step, sql: onOwnDatabase(step, quotedName(database)) },
    notes,
  );
  if (error === null || isHarmlessInDump(step, error)) return;
  if (MISSING_EXTENSION.test(error.text)) {
    // Many serve only operators, so it is an error once something needs it.
    lacking.push(error.text);
    return void notes.push(skipped([step], error.text));
  }
  const hint =
    lacking.length > 0
      ? `Before that: ${lacking.join(", ")}. ${extensionAdvice}`
      : "Install the version of PostgreSQL that was recorded";
  // The detail may have the values of a row.
  throw failure(step, { ...error, detail: undefined, hint });
}

function isControl({ words }: SchemaStep): boolean {
  return CONTROL.test(`${words[0]} ${words[1]}`);
}

/** The file has been decoded, so the server gets UTF-8 whatever the file says. */
function isClientEncoding({ words }: SchemaStep): boolean {
  return words[0] === "set" && words[1] === "client_encoding";
}

/** Errors that psql prints and passes over when it restores a sound dump into an empty database. */
function isHarmlessInDump({ words }: SchemaStep, { code, text }: SqlError): boolean {
  // `--clean` drops what is not there yet.
  if (words[0] === "drop" || (words[0] === "alter" && words.includes("drop"))) return code !== "42601";
  // A setting of a later version, or a tablespace.
  if (words[0] === "set") return code === "42704" || words[1] === "default_tablespace";
  return words.join(" ") === "create schema public" || (code === "42704" && text.startsWith("tablespace "));
}

/** The schema may have switched to a role that cannot do this. */
async function createRole(session: Session, name: string, { words }: SchemaStep): Promise<boolean> {
  const [[user = "", current = ""] = []] = await session.select("select session_user, current_user");
  const role = quotedName(name);
  const create = [`create role ${role}`];
  // A role to which the schema switches is to create what follows.
  if (words[0] === "set") {
    create.push(`grant create on database postgres to ${role}`, `grant create on schema public to ${role}`);
  }
  const back = [`set session authorization ${quotedName(user)}`];
  if (current !== user) back.push(`set role ${quotedName(current)}`);
  const statements = current === "postgres" ? create : [AS_SUPERUSER, ...create, ...back];
  return (await session.attempt(statements.join(";"))) === null;
}

/** @param step the statement at which it happens: deferred constraints are checked now */
async function commit(session: Session, step: SchemaStep): Promise<void> {
  const error = session.isInTransaction ? await session.run("commit") : null;
  if (error !== null) throw failure(step, { ...error, text: `at the commit: ${error.text}` });
}

async function hasTable({ session, isSupabase }: Progress): Promise<boolean> {
  const others = new Set(["pg_catalog", "information_schema", ...(isSupabase ? SUPABASE_SCHEMAS : [])]);
  const schemas = await session.select("select distinct schemaname from pg_catalog.pg_tables");
  return schemas.some(([name = ""]) => !others.has(name));
}

/** One note for them all, at the place of the first. */
function skipped(steps: readonly SchemaStep[], reason: string): string {
  const { file, line } = steps[0] as SchemaStep;
  const kinds = new Set(steps.map(({ words }) => words.slice(0, 2).join(" ").toUpperCase()));
  return `${file}:${line}: skipped ${[...kinds].join(", ")}: ${reason}`;
}

function failure(step: SchemaStep, error: SqlError): BackendError {
  const [text = "", ...more] = error.text.split("\n");
  const parts = [more.length === 0 ? text : `${text}...`, error.detail, error.hint];
  if (text.includes("\u00A0")) parts.push("It has a no-break space (U+00A0): replace that with a space");
  const sentences = parts.flatMap((part) => part?.replaceAll("\n", "; ").replace(/(?<!\.)\.$/, "") ?? []);
  return new BackendError(`${step.file}:${lineOf(step, error)}: ${sentences.join(". ")}`);
}

function lineOf({ sql, line, rows }: SchemaStep, { position, context = "" }: SqlError): number {
  const [, row] = /^COPY .*?, line (\d+)/m.exec(context) ?? [];
  if (rows !== undefined && row !== undefined) return rows.line + Number(row) - 1;
  const before = Array.from(sql).slice(0, Math.max(0, (position ?? 1) - 1));
  return line + before.filter((character) => character === "\n").length;
}
