/** PostgreSQL's protocol, version 3. A call is a simple query, or one `Execute` of the extended protocol. */
import type {
  BackendMessage,
  CommandCompleteMessage,
  DatabaseError,
  DataRowMessage,
  Field,
  NotificationResponseMessage,
  RowDescriptionMessage,
} from "pg-protocol/dist/messages.js";
import { Parser } from "pg-protocol/dist/parser.js";
import type { CallAnswer } from "../../../engine/contract/call.ts";
import {
  type Conversation,
  type Decoder,
  type Exchange,
  failure,
  housekeeping,
  type Request,
  success,
} from "../decoder.ts";
import { Fields, type Input, type Reading } from "../input.ts";
import { bytesText } from "../values.ts";
import { numberOrText, Rows, sqlRequest, type SqlValue } from "./sql.ts";

const [CANCEL, SSL, GSS] = [80_877_102, 80_877_103, 80_877_104];
const BOOLEAN_TYPE = 16;
const NUMBER_TYPES: ReadonlySet<number> = new Set([20, 21, 23]);

export const isPostgres = (first: Buffer): boolean =>
  first.length >= 8 &&
  first.readInt32BE() === first.length &&
  (first.readInt16BE(4) === 3 || [CANCEL, SSL, GSS].includes(first.readInt32BE(4)));

interface Statement {
  readonly sql: string;
  /** Clients ask for them once, and remember them. */
  columns: readonly Field[];
}

/** What the server has yet to answer, in order. */
interface Expected {
  readonly type: "encryption" | "query" | "describe" | "execute" | "sync";
  readonly statement: Statement;
  exchange?: Exchange;
}

const statementOf = (sql = ""): Statement => ({ sql, columns: [] });

export const decodePostgres: Decoder = (conversation) => {
  const expected: Expected[] = [];
  return { client: readClient(conversation, expected), server: readServer(conversation, expected) };
};

function* readMessage(input: Input): Reading<Buffer> {
  return yield* input.take(1 + (yield* input.peek(5)).readInt32BE(1));
}

function* readClient(conversation: Conversation, expected: Expected[]): Reading {
  const { client, secrets } = conversation;
  const ask = (type: Expected["type"], request: Request, statement = statementOf()): void =>
    void expected.push({ type, statement, exchange: conversation.ask(request) });
  for (let code = SSL; code === SSL || code === GSS;) {
    code = (yield* client.take((yield* client.peek(4)).readInt32BE())).readInt32BE(4);
    if (code === CANCEL)
      conversation.tell("client", { protocol: "postgres", kind: "cancel", summary: "cancel" });
    else if (code === SSL || code === GSS) ask("encryption", housekeeping("postgres", "start TLS"));
    else ask("query", housekeeping("postgres", "log in"));
  }
  const statements = new Map<string, Statement>();
  const portals = new Map<string, { readonly statement: Statement; readonly values: SqlValue[] }>();
  for (;;) {
    const message = yield* readMessage(client);
    const [type, fields] = [message.toString("latin1", 0, 1), new Fields(message.subarray(5))];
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
  return Array.from({ length: fields.take(2).readUInt16BE() }, () => {
    const length = fields.take(4).readInt32BE();
    return length < 0 ? null : bytesText(fields.take(length));
  });
}

function* readServer(conversation: Conversation, expected: Expected[]): Reading {
  const { server } = conversation;
  const parser = new Parser();
  let rows = new Rows();
  let result: CallAnswer | null = null;

  function answerFirst(answer: CallAnswer): void {
    expected.shift()?.exchange?.answer(answer);
    result = null;
  }

  /** The last statement before a `Sync` is answered with that, since its commit may still fail. */
  function completed(tag: string): void {
    result = rows.answer(tag.replaceAll(/ \d+/g, ""), tag.replace("INSERT 0", "INSERT"));
    rows = new Rows();
    if (expected[0]?.type === "execute" && expected[1]?.type !== "sync") answerFirst(result);
  }

  /** After an error the server skips everything up to the next `Sync`. */
  function failed({ code = "", message }: DatabaseError): void {
    let answer = failure(code, message);
    rows = new Rows();
    for (const each of expected) {
      each.exchange?.answer(answer);
      if (each.exchange !== undefined) answer = failure("skipped", "after an earlier error");
      delete each.exchange;
      if (each.type === "sync" || each.type === "query") break;
    }
  }

  function handle(message: BackendMessage): void {
    const { name } = message;
    const { type, statement = statementOf() } = expected[0] ?? {};
    if (name === "rowDescription" || name === "noData") {
      statement.columns = (message as Partial<RowDescriptionMessage>).fields ?? [];
      if (type === "describe") answerFirst(success("OK"));
    } else if (name === "dataRow") {
      const { columns } = statement;
      rows.add(
        columns.map((column) => column.name),
        (message as DataRowMessage).fields.map((text: string | null, at) => valueOf(text, columns[at])),
      );
    } else if (name === "commandComplete") completed((message as CommandCompleteMessage).text);
    else if (name === "portalSuspended" || name === "emptyQuery") completed("SELECT");
    else if (name === "error") failed(message as DatabaseError);
    else if (name === "readyForQuery") {
      const last = expected.findIndex((each) => each.type === "sync" || each.type === "query");
      for (let at = 0; at <= last; at++) answerFirst(result ?? success("OK"));
    } else if (name === "notification") {
      const { channel, payload } = message as NotificationResponseMessage;
      conversation.tell("server", {
        protocol: "postgres",
        kind: "NOTIFY",
        summary: `NOTIFY ${channel} ${payload}`,
      });
    }
  }

  while (yield* server.hasMore()) {
    if (expected[0]?.type !== "encryption") parser.parse(yield* readMessage(server), handle);
    else answerFirst(success((yield* server.take(1)).toString() === "N" ? "no" : "yes"));
  }
}

function valueOf(text: string | null, column: Field | undefined): SqlValue | boolean {
  if (text === null || column?.format !== "text") return text;
  if (column.dataTypeID === BOOLEAN_TYPE) return text === "t";
  return NUMBER_TYPES.has(column.dataTypeID) ? numberOrText(text) : text;
}
