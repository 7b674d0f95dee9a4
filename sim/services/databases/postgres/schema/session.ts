/** The database session in which a schema is applied, on PGlite or on an installed PostgreSQL. */
import { errorIn, message, type Message, messagesOf, type SqlError, textRowsOf } from "../wire.ts";

/** Sends PostgreSQL protocol messages, and returns the server's complete response. */
export type SendMessages = (messages: Buffer) => Uint8Array | Promise<Uint8Array>;

/**
 * Selects the session defaults set by `ALTER DATABASE` and `ALTER ROLE`, with the most specific ones last.
 */
const DEFAULTS = `select split_part(pair, '=', 1), substr(pair, strpos(pair, '=') + 1)
  from pg_catalog.pg_db_role_setting, unnest(setconfig) pair
  where setrole in (0, 'postgres'::regrole)
    and setdatabase in (0, (select oid from pg_catalog.pg_database where datname = current_database()))
  order by setrole, setdatabase`;
/**
 * Switches to the superuser explicitly. In PGlite, `RESET SESSION AUTHORIZATION` and `DISCARD ALL` do not
 * restore the first user.
 */
export const AS_SUPERUSER = "set session authorization postgres";
const SAVEPOINT = "cache_sim_statement";

export class SchemaSession {
  isInTransaction = false;
  private hasSavepoint = false;
  private readonly exchange: SendMessages;

  constructor(exchange: SendMessages) {
    this.exchange = exchange;
  }

  /**
   * Runs a statement so that `undo` can recover if it fails. Inside a transaction, this sets a savepoint
   * first.
   */
  async attempt(sql: string, rows?: string): Promise<SqlError | null> {
    if (!this.isInTransaction) return this.run(sql, rows);
    // Send the savepoint commands in the same message as the statement, which saves two round trips.
    const prefix = `${this.hasSavepoint ? `release ${SAVEPOINT};` : ""}savepoint ${SAVEPOINT};`;
    this.hasSavepoint = true;
    const error = errorIn(await this.ask(prefix + sql, rows));
    return error?.position === undefined ? error : { ...error, position: error.position - prefix.length };
  }

  async undo(): Promise<void> {
    if (this.hasSavepoint) await this.ask(`rollback to ${SAVEPOINT}`);
  }

  /** Runs a statement without a savepoint, as transaction control statements require. */
  async run(sql: string, rows?: string): Promise<SqlError | null> {
    if (this.hasSavepoint) await this.ask(`release ${SAVEPOINT}`);
    this.hasSavepoint = false;
    return errorIn(await this.ask(sql, rows));
  }

  async select(sql: string): Promise<string[][]> {
    return textRowsOf(await this.ask(sql));
  }

  /** The names and values of the settings with which a new session begins. */
  defaults(): Promise<string[][]> {
    return this.select(DEFAULTS);
  }

  /** Resets all session state that the schema has set. */
  async discard(): Promise<void> {
    await this.run(AS_SUPERUSER);
    await this.run("discard all");
  }

  /** Resets the session and applies the default settings, as if the client had reconnected. */
  async reconnect(): Promise<void> {
    await this.discard();
    await this.run(`select set_config(name, value, false) from (${DEFAULTS}) defaults (name, value)`);
  }

  private async ask(sql: string, rows?: string): Promise<Message[]> {
    const copy = rows === undefined ? [] : [message("d", Buffer.from(rows)), message("c")];
    const answer = messagesOf(await this.exchange(Buffer.concat([message("Q", sql), ...copy])));
    const status = answer.findLast(({ type }) => type === "Z");
    if (status !== undefined) this.isInTransaction = status.body.toString() !== "I";
    return answer;
  }
}
