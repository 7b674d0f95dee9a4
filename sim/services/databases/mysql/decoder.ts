/**
 * The protocol of MySQL and MariaDB: queries and prepared statements. A compressed connection is shown as
 * bytes.
 */
import type { CallAnswer } from "../../../engine/contract/call.ts";
import { Fields, type Reading } from "../../../engine/wire/input.ts";
import {
  type Conversation,
  type Decoder,
  type PendingCall,
  failure,
  housekeeping,
  lastMessageAt,
  type Request,
  type Substituter,
  success,
} from "../../wire/decoder.ts";
import { ResultRows, sqlRequest, type SqlValue } from "../sql/describe-sql.ts";
import { binaryRow, binaryValue, hasBit, textRow, type ValueType } from "./binary-values.ts";
import { queryOf } from "./client.ts";
import {
  bytesOf,
  CAPABILITY,
  type Column,
  columnOf,
  COMMAND,
  countOf,
  EOF,
  ERROR,
  errorOf,
  HEADER_BYTES,
  LOGIN_HEAD_BYTES,
  OK,
  parseLogin,
  PAYLOAD_BYTES_MAX,
  readPayload,
  sequenceOf,
} from "./wire.ts";

const OTHER_COMMANDS: Readonly<Record<number, string>> = {
  2: "use",
  14: "ping",
  17: "log in",
  26: "reset statement",
  31: "reset",
};
const MARIADB_CAPABILITY = { extendTypes: 1 << 3, omitColumns: 1 << 4 };
const LOCAL_FILE = 0xfb;
const [IN_TRANSACTION, MORE_RESULTS] = [1, 8];
const DEADLOCK = "1213";
/** MariaDB's special statement id for the most recently prepared statement. */
const LATEST = 0xffffffff;

export const isMysqlGreeting = (first: Buffer): boolean =>
  first.length > 36 && first.readUInt32LE() === first.length - 4 && first[4] === 10;

/** A prepared statement. Its parameter types and columns are sent once, and apply to later executions too. */
interface Statement {
  readonly sql: string;
  count: number;
  types: ValueType[];
  columns: Column[];
  /** The indexes of the parameters that were sent separately with `COM_STMT_SEND_LONG_DATA`. */
  readonly streamed: Set<number>;
}

const statementOf = (sql = ""): Statement => ({
  sql,
  count: sql.split("?").length - 1,
  types: [],
  columns: [],
  streamed: new Set(),
});

export const decodeMysql: Decoder = (conversation) => {
  const session = new Session(conversation);
  return { client: session.commands(), server: session.answers() };
};

function failureOf(payload: Buffer): CallAnswer {
  const { code, text } = errorOf(payload);
  return failure(String(code), text);
}

class Session {
  private readonly conversation: Conversation;
  private readonly waiting: {
    readonly exchange: PendingCall;
    readonly command: number;
    readonly statement: Statement;
  }[] = [];
  private readonly statements = new Map<number, Statement>();
  /** The capability flags that both client and server support. */
  private flags = 0;
  private mariadbFlags = 0;
  /** The transaction state that the server last reported. */
  private isInTransaction = false;

  constructor(conversation: Conversation) {
    this.conversation = conversation;
    conversation.substituter = failMysql(() => (this.flags & CAPABILITY.queryAttributes) !== 0);
  }

  *commands(): Reading {
    const { client } = this.conversation;
    let login = yield* readPayload(client);
    if (login.length === LOGIN_HEAD_BYTES) login = yield* readPayload(client);
    this.flags &= login.readInt32LE();
    this.mariadbFlags &= login.readInt32LE(28);
    const { database } = parseLogin(login);
    this.ask(
      COMMAND.logIn,
      housekeeping("mysql", "log in", database === "" ? "log in" : `log in to ${database}`),
    );
    for (;;) {
      // Only a packet with sequence number 0 starts a command. Later packets belong to a login or a file
      // upload.
      const isFirst = sequenceOf(yield* client.peek(HEADER_BYTES)) === 0;
      if (isFirst && this.flags & CAPABILITY.zlib) throw new RangeError("the connection is compressed");
      const fields = new Fields(yield* readPayload(client));
      if (isFirst) this.command(fields.byte(), fields);
    }
  }

  private ask(command: number, sent: Request, statement = statementOf()): void {
    // `BEGIN` implicitly commits an open transaction (`XA START` fails instead). While commands are pending,
    // the state is unknown.
    const commits =
      this.isInTransaction &&
      this.waiting.length === 0 &&
      sent.action?.begins === true &&
      !/^xa /i.test(sent.kind);
    const request: Request = commits ? { ...sent, action: { ends: "commit", ...sent.action } } : sent;
    this.waiting.push({ command, statement, exchange: this.conversation.ask(request) });
  }

  private command(command: number, fields: Fields): void {
    const requestOf = (sql: string, values: SqlValue[] = []): Request =>
      sqlRequest("mysql", sql, values, this.conversation.secrets);
    const named = (): Statement => this.statements.get(fields.take(4).readUInt32LE()) ?? statementOf();
    const hasAttributes = (this.flags & CAPABILITY.queryAttributes) !== 0;
    switch (command) {
      case COMMAND.quit:
      case COMMAND.close:
        return;
      case COMMAND.longData:
        return void named().streamed.add(fields.take(2).readUInt16LE());
      case COMMAND.query:
        if (hasAttributes) this.parameters(fields, statementOf(), countOf(fields) * countOf(fields));
        return this.ask(command, requestOf(fields.rest.toString()));
      case COMMAND.prepare: {
        const statement = statementOf(fields.rest.toString());
        this.statements.set(LATEST, statement);
        return this.ask(
          command,
          housekeeping("mysql", `prepare ${requestOf(statement.sql).kind}`),
          statement,
        );
      }
      case COMMAND.execute: {
        const statement = named();
        fields.take(5);
        let count = 0;
        if (fields.rest.length > 0) count = hasAttributes ? countOf(fields) : statement.count;
        return this.ask(
          command,
          requestOf(statement.sql, this.parameters(fields, statement, count)),
          statement,
        );
      }
      case COMMAND.bulk: {
        const statement = named();
        return this.ask(COMMAND.execute, requestOf(statement.sql), statement);
      }
      default: {
        const name = OTHER_COMMANDS[command];
        if (name === undefined) throw new RangeError(`the command ${command} is not known`);
        return this.ask(command, housekeeping("mysql", name));
      }
    }
  }

  private parameters(fields: Fields, statement: Statement, count: number): SqlValue[] {
    if (count === 0) return [];
    const nulls = fields.take((count + 7) >> 3);
    if (fields.byte() === 1) {
      statement.types = Array.from({ length: count }, () => {
        const type = { type: fields.byte(), isUnsigned: fields.byte() !== 0 };
        if (this.flags & CAPABILITY.queryAttributes) bytesOf(fields);
        return type;
      });
    }
    return statement.types.map((type, at) => {
      if (statement.streamed.delete(at)) return "…";
      return hasBit(nulls, at) ? null : binaryValue(fields, type);
    });
  }

  *answers(): Reading {
    const greeting = new Fields(yield* this.next());
    greeting.text();
    this.flags = greeting.rest.readUInt16LE(13) | (greeting.rest.readUInt16LE(18) << 16);
    this.mariadbFlags = greeting.rest.readInt32LE(27);
    for (;;) {
      const first = yield* this.next();
      const { command, statement } = this.waiting[0] ?? {};
      if (statement === undefined) continue;
      let answer = success("OK");
      if (OTHER_COMMANDS[command as number] === "reset" || command === COMMAND.logIn)
        this.isInTransaction = false;
      if (first[0] === ERROR) answer = failureOf(first);
      else if (command === COMMAND.prepare) yield* this.prepared(first, statement);
      else if (first[0] === LOCAL_FILE || (command === COMMAND.logIn && first[0] !== OK)) continue;
      else if (command === COMMAND.query) answer = yield* this.result(first, statement, textRow);
      else if (command === COMMAND.execute) answer = yield* this.result(first, statement, binaryRow);
      // A deadlock rolls back the transaction, but error packets have no status flags to report that.
      if (answer.status === DEADLOCK) this.isInTransaction = false;
      this.waiting.shift()?.exchange.answer(answer);
    }
  }

  private next(): Reading<Buffer> {
    return readPayload(this.conversation.server);
  }

  private *prepared(first: Buffer, statement: Statement): Reading {
    this.statements.set(first.readUInt32LE(1), statement);
    statement.count = first.readUInt16LE(7);
    if (statement.count > 0) yield* this.columns(statement.count);
    if (first.readUInt16LE(5) > 0) statement.columns = yield* this.columns(first.readUInt16LE(5));
  }

  private *columns(count: number): Reading<Column[]> {
    const columns: Column[] = [];
    const hasExtendedTypes = (this.mariadbFlags & MARIADB_CAPABILITY.extendTypes) !== 0;
    while (columns.length < count) columns.push(columnOf(yield* this.next(), hasExtendedTypes));
    if ((this.flags & CAPABILITY.omitEof) === 0) yield* this.next();
    return columns;
  }

  private *result(
    first: Buffer,
    statement: Statement,
    rowOf: typeof textRow,
    rows = new ResultRows(),
  ): Reading<CallAnswer> {
    let last = first;
    const hasRows = first[0] !== OK && first[0] !== ERROR;
    if (hasRows) {
      const head = new Fields(first);
      const count = countOf(head);
      if (this.mariadbFlags & MARIADB_CAPABILITY.omitColumns && head.rest[0] === 0) yield* this.columns(0);
      else statement.columns = yield* this.columns(count);
      const names = statement.columns.map(({ name }) => name);
      for (
        last = yield* this.next();
        last.readUInt8() < EOF || last.length >= PAYLOAD_BYTES_MAX;
        last = yield* this.next()
      ) {
        if (this.conversation.needsContent) rows.add(names, rowOf(new Fields(last), statement.columns));
      }
    }
    if (last[0] === ERROR) return failureOf(last);
    const end = new Fields(last.subarray(1));
    const [affected] =
      hasRows && (this.flags & CAPABILITY.omitEof) === 0 ? end.take(2) : [countOf(end), countOf(end)];
    rows.followsChange ||= !hasRows && affected !== 0;
    const status = end.byte();
    this.isInTransaction = (status & IN_TRANSACTION) !== 0;
    if (status & MORE_RESULTS) return yield* this.result(yield* this.next(), statement, rowOf, rows);
    return rows.answer(hasRows ? "SELECT" : "OK", `OK, ${affected} affected`);
  }
}

/**
 * The SQLSTATE, error number and message of each injected error. A lock wait timeout replaces `deadlock`,
 * because one statement cannot imitate a deadlock's rollback.
 */
const MYSQL_ERRORS = {
  cancel: ["70100", 1317, "Query execution was interrupted"],
  deadlock: ["HY000", 1205, "Lock wait timeout exceeded; try restarting transaction"],
};

/**
 * Replaces a statement with one that raises an error. @param hasAttributes whether queries start with an
 * attribute count
 */
function failMysql(hasAttributes: () => boolean): Substituter {
  return (bytes, error) => {
    const last = lastMessageAt(bytes, 4, (at) => 4 + bytes.readUIntLE(at, 3));
    if (last === null) return null;
    const [state, number, text] = MYSQL_ERRORS[error];
    const sql = `SIGNAL SQLSTATE '${state}' SET MYSQL_ERRNO = ${number}, MESSAGE_TEXT = '${text}'`;
    const packet = queryOf(hasAttributes() ? `\0\x01${sql}` : sql);
    return { request: Buffer.concat([bytes.subarray(0, last), packet]) };
  };
}
