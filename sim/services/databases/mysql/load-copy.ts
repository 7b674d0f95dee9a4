/** Loads a recorded database copy into MariaDB or MySQL. The copy may come from either product. */
import { BackendError } from "../../backends/backend-error.ts";
import type { Copy } from "../../backends/copies.ts";
import type { ServerConnection } from "../../backends/installed/connection.ts";
import { logIn, runScript } from "./client.ts";

/**
 * Separates the statements in a copy. A semicolon is not enough, because stored routines contain semicolons.
 */
export const END_OF_STATEMENT = "\n; -- end of statement\n";

const UNKNOWN_COLLATION = /^error 1273: .*'([a-z\d]+)_(\w+)'/;
/** Matches the errors from creating a view before the table, view or function that it uses. */
const TOO_EARLY = /^error (?:1146|1305|1356):/;

export function loadMysqlCopy(connection: ServerConnection, { name, body }: Copy): string[] {
  const collations = new Map<string, string>();
  function run(sql: string): string | null {
    const isRows = sql.startsWith("INSERT ");
    const known = isRows ? sql : sql.replaceAll(/\w+/g, (word) => collations.get(word) ?? word);
    const { error } = runScript(connection, known, true);
    const [, charset, rules] = UNKNOWN_COLLATION.exec(error ?? "") ?? [];
    if (rules === undefined || collations.has(`${charset}_${rules}`)) return error;
    collations.set(`${charset}_${rules}`, `${charset}_${rules.endsWith("_ci") ? "unicode_520_ci" : "bin"}`);
    return run(sql);
  }
  const failure = (sql: string, error: string): BackendError =>
    new BackendError(
      `data: ${name}: ${/^.{0,80}?(?= ?\(|\n|$)/.exec(sql)?.[0] ?? sql.slice(0, 80)}: ${error}. Install the kind and version of server that was recorded`,
    );
  const refusal = logIn(connection, true);
  if (refusal !== null) throw failure("login", refusal);
  let left = body.toString().split(END_OF_STATEMENT).slice(0, -1);
  for (;;) {
    const early = left.flatMap((sql) => {
      const error = run(sql);
      if (error !== null && !(sql.startsWith("CREATE ALGORITHM") && TOO_EARLY.test(error)))
        throw failure(sql, error);
      return error === null ? [] : [{ sql, error }];
    });
    if (early.length === left.length) {
      connection.close();
      return [
        ...early.map(({ sql, error }) => `skipped ${/VIEW \S+/.exec(sql)?.[0]}: ${error}`),
        ...[...collations].map(
          ([from, to]) => `this server lacks the collation ${from}, so ${to} takes its place`,
        ),
      ].map((note) => `${name}: ${note}`);
    }
    left = early.map(({ sql }) => sql);
  }
}
