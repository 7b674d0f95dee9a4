/** PostgreSQL's protocol, version 3. A call is a simple query, or one `Execute` of the extended protocol. */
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
import { bytesText } from "../../wire/values.ts";
import { numberOrText, ResultRows, sqlRequest, type SqlValue } from "../sql/describe-sql.ts";
import {
  type Column,
  columnsOf,
  errorOf,
  message,
  type Message,
  readFirstMessage,
  readMessage,
  REQUEST,
  type SqlError,
  valuesOf,
} from "./wire.ts";

/** The server message types that this decoder handles, by their type letter. */
const SERVER_MESSAGES: Readonly<Record<string, string>> = {
  T: "rowDescription",
  n: "noData",
  D: "dataRow",
  C: "commandComplete",
  s: "portalSuspended",
  I: "emptyQuery",
  E: "error",
  Z: "readyForQuery",
  A: "notification",
};
const BOOLEAN_TYPE = 16;
const NUMBER_TYPES: ReadonlySet<number> = new Set([20, 21, 23]);

export const isPostgres = (first: Buffer): boolean =>
  first.length >= 8 &&
  first.readInt32BE() === first.length &&
  (first.readInt16BE(4) === 3 || Object.values(REQUEST).includes(first.readInt32BE(4)));

interface Statement {
  readonly sql: string;
  /** The statement's result columns. They are kept because a client requests their description only once. */
  columns: readonly Column[];
}

/** A client message that the server has not responded to yet. These are queued in order. */
interface Expected {
  readonly type: "encryption" | "query" | "describe" | "execute" | "sync";
  readonly statement: Statement;
  exchange?: PendingCall;
}

const statementOf = (sql = ""): Statement => ({ sql, columns: [] });

export const decodePostgres: Decoder = (conversation) => {
  const expected: Expected[] = [];
  conversation.substituter = failPostgres;
  return { client: readClient(conversation, expected), server: readServer(conversation, expected) };
};

function* readClient(conversation: Conversation, expected: Expected[]): Reading {
  const { client, secrets } = conversation;
  const ask = (type: Expected["type"], request: Request, statement = statementOf()): void =>
    void expected.push({ type, statement, exchange: conversation.ask(request) });
  for (let code = REQUEST.ssl; code === REQUEST.ssl || code === REQUEST.gss;) {
    code = (yield* readFirstMessage(client)).readInt32BE();
    if (code === REQUEST.cancel)
      conversation.oneWay("client", { protocol: "postgres", kind: "cancel", summary: "cancel" });
    else if (code === REQUEST.ssl || code === REQUEST.gss)
      ask("encryption", housekeeping("postgres", "start TLS"));
    else ask("query", housekeeping("postgres", "log in"));
  }
  const statements = new Map<string, Statement>();
  const portals = new Map<string, { readonly statement: Statement; readonly values: SqlValue[] }>();
  for (;;) {
    const { type, body } = yield* readMessage(client);
    const fields = new Fields(body);
    if (type === "Q") ask("query", sqlRequest("postgres", fields.text(), [], secrets));
    else if (type === "P") statements.set(fields.text(), statementOf(fields.text()));
    else if (type === "B")
      portals.set(fields.text(), {
        statement: statements.get(fields.text()) ?? statementOf(),
        values: parameters(fields),
      });
    else if (type === "D") {
      const statement =
        fields.take(1).toString() === "S"
          ? statements.get(fields.text())
          : portals.get(fields.text())?.statement;
      expected.push({ type: "describe", statement: statement ?? statementOf() });
    } else if (type === "E") {
      const { statement = statementOf(), values = [] } = portals.get(fields.text()) ?? {};
      ask("execute", sqlRequest("postgres", statement.sql, values, secrets), statement);
    } else if (type === "S" || type === "H") {
      const last = expected.at(-1);
      if (last?.type === "describe") {
        const { kind } = sqlRequest("postgres", last.statement.sql, [], secrets);
        last.exchange ??= conversation.ask(housekeeping("postgres", `prepare ${kind}`));
      }
      if (type === "S") expected.push({ type: "sync", statement: statementOf() });
    }
  }
}

function parameters(fields: Fields): SqlValue[] {
  fields.take(2 * fields.take(2).readUInt16BE());
  return valuesOf(fields, bytesText);
}

function* readServer(conversation: Conversation, expected: Expected[]): Reading {
  const { server } = conversation;
  let rows = new ResultRows();
  let result: CallAnswer | null = null;

  function answerFirst(answer: CallAnswer): void {
    expected.shift()?.exchange?.answer(answer);
    result = null;
  }

  /**
   * Handles a completed statement. The last one before a `Sync` stays pending until then, since its commit
   * may still fail.
   */
  function completed(tag: string): void {
    // Keep the earlier statement's result if a `DO` block follows it, such as the one that `prolongPostgres`
    // appends.
    if (tag === "DO" && result !== null) return;
    rows.followsChange = result !== null && result.noChange === undefined;
    result = rows.answer(tag.replaceAll(/ \d+/g, ""), tag.replace("INSERT 0", "INSERT"));
    rows = new ResultRows();
    if (expected[0]?.type === "execute" && expected[1]?.type !== "sync") answerFirst(result);
  }

  /**
   * Fails the current call and all pending ones up to the next `Sync`, which the server skips after an error.
   */
  function failed({ code, text, detail = "" }: SqlError): void {
    let answer = failure(code, text);
    // For a foreign key violation, only the detail field names the other table. Omit the key's value, which
    // may be private.
    const [lack] = /is not present in table ".*"/.exec(detail) ?? [];
    if (lack !== undefined) answer = { ...answer, body: `The key ${lack}` };
    rows = new ResultRows();
    for (const each of expected) {
      each.exchange?.answer(answer);
      if (each.exchange !== undefined) answer = failure("skipped", "after an earlier error");
      delete each.exchange;
      if (each.type === "sync" || each.type === "query") break;
    }
  }

  function handle({ type: letter, body }: Message): void {
    const name = SERVER_MESSAGES[letter];
    const fields = new Fields(body);
    const { type, statement = statementOf() } = expected[0] ?? {};
    if (name === "rowDescription" || name === "noData") {
      statement.columns = name === "noData" ? [] : columnsOf(body);
      if (type === "describe") answerFirst(success("OK"));
    } else if (name === "dataRow") {
      if (!conversation.needsContent) return;
      const { columns } = statement;
      rows.add(
        columns.map((column) => column.name),
        valuesOf(fields).map((text, at) => valueOf(text, columns[at])),
      );
    } else if (name === "commandComplete") completed(fields.text());
    else if (name === "portalSuspended" || name === "emptyQuery") completed("SELECT");
    else if (name === "error") failed(errorOf(body));
    else if (name === "readyForQuery") {
      const last = expected.findIndex((each) => each.type === "sync" || each.type === "query");
      for (let at = 0; at <= last; at++) answerFirst(result ?? success("OK"));
    } else if (name === "notification") {
      fields.take(4);
      const [channel, payload] = [fields.text(), fields.text()];
      conversation.oneWay("server", {
        protocol: "postgres",
        kind: "NOTIFY",
        summary: `NOTIFY ${channel} ${payload}`,
      });
    }
  }

  while (yield* server.hasMore()) {
    if (expected[0]?.type !== "encryption") handle(yield* readMessage(server));
    else answerFirst(success((yield* server.take(1)).toString() === "N" ? "no" : "yes"));
  }
}

function valueOf(text: string | null, column: Column | undefined): SqlValue | boolean {
  if (text === null || column === undefined || column.isBinary) return text;
  if (column.type === BOOLEAN_TYPE) return text === "t";
  return NUMBER_TYPES.has(column.type) ? numberOrText(text) : text;
}

const POSTGRES_ERRORS = {
  cancel: ["57014", "canceling statement due to statement timeout"],
  deadlock: ["40P01", "deadlock detected"],
};

const failPostgres: Substituter = (bytes, error) => {
  const last = lastMessageAt(bytes, 5, (at) => 1 + bytes.readUInt32BE(at + 1));
  if (last === null) return null;
  const [code, text] = POSTGRES_ERRORS[error];
  const sql = `DO $$ BEGIN RAISE EXCEPTION '${text}' USING ERRCODE = '${code}'; END $$`;
  const messages =
    bytes.toString("latin1", last, last + 1) === "Q"
      ? [message("Q", sql)]
      : [
          message("P", "", sql, Buffer.alloc(2)),
          message("B", Buffer.alloc(8)),
          message("E", Buffer.alloc(5)),
        ];
  return { request: Buffer.concat([bytes.subarray(0, last), ...messages]) };
};

/**
 * Keeps a simple query's implicit transaction open for 20 ms longer by appending a sleep. Other requests are
 * left unchanged.
 */
export const prolongPostgres: Substituter = (bytes) => {
  if (
    bytes.length < 6 ||
    bytes.toString("latin1", 0, 1) !== "Q" ||
    bytes.readUInt32BE(1) + 1 !== bytes.length
  )
    return null;
  const sql = bytes.toString("utf8", 5, bytes.length - 1);
  return { request: message("Q", `${sql}\n; DO $$ BEGIN PERFORM pg_sleep(0.02); END $$`) };
};
