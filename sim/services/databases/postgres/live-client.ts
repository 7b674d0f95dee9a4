/** A session on the user's running PostgreSQL server, which `pg_dump` can share. */
import { on } from "node:events";
import { Worker } from "node:worker_threads";
import { builtModule } from "../../../engine/files/package-files.ts";
import { Input, type Reading, withoutWaiting } from "../../../engine/wire/input.ts";
import { type LiveConnection, logInByScram } from "../live/connection.ts";
import { postgresMd5 } from "../live/proofs.ts";
import type { PgDumpJob, PgDumpMessage } from "./pg-dump-thread.ts";
import {
  AUTHENTICATION,
  encoded,
  errorOf,
  message,
  type Message,
  readFirstMessage,
  readMessage,
  REQUEST,
  startupOf,
  textRowsOf,
  VERSION_3,
} from "./wire.ts";

export interface PostgresClient {
  /** Runs SQL and returns its rows. @param copied receives each row of `COPY` output */
  select(sql: string, copied?: (row: Buffer) => void): Promise<string[][]>;
  /** Runs `pg_dump` once per argument list, and returns the output of each run. */
  pgDump(runs: PgDumpJob["runs"]): Promise<readonly string[]>;
}

export const TIMEOUTS = "set local lock_timeout = '5s'; set local statement_timeout = 0";
/**
 * Statements of `pg_dump` that we replace. They would lock even tables that the user cannot read, and wait
 * for locks forever.
 */
const REPLACED = /^(?:LOCK TABLE|SET lock_timeout) /;
/**
 * Matches the query with which `pg_dump` reads a sequence. We fake its result, since a role with only `USAGE`
 * may not run it.
 */
const SEQUENCE_STATE = /^SELECT last_value, is_called FROM /;
const LOCK_NOT_AVAILABLE = "55P03";

function* readChecked(input: Input): Reading<Message> {
  const next = yield* readMessage(input);
  if (next.type !== "E") return next;
  const { code, text } = errorOf(next.body);
  throw new Error(
    code === LOCK_NOT_AVAILABLE ? `${text}: end the transaction that has locked a table` : text,
  );
}

function* readAnswer(input: Input, copied?: (row: Buffer) => void): Reading<Message[]> {
  const answer: Message[] = [];
  while (answer.at(-1)?.type !== "Z") {
    const next = yield* readChecked(input);
    if (next.type === "d") copied?.(next.body);
    else answer.push(next);
  }
  return answer;
}

export async function connectPostgres(connection: LiveConnection): Promise<PostgresClient> {
  await logIn(connection);
  const greeting = Buffer.concat([
    message("R", AUTHENTICATION.ok),
    encoded(await connection.read(readAnswer)),
  ]);
  const ask = (sql: string, copied?: (row: Buffer) => void): Promise<Message[]> =>
    connection.ask(message("Q", sql), (input) => readAnswer(input, copied));

  const requests = new Input();
  let isInSession = false;
  /** Responds to a message from `pg_dump`. The real session and its transaction stay open across its runs. */
  async function answer(bytes: Uint8Array): Promise<Buffer> {
    requests.add(Buffer.from(bytes));
    if (!isInSession) {
      isInSession = withoutWaiting(readFirstMessage(requests)) !== undefined;
      return greeting;
    }
    const request = withoutWaiting(readMessage(requests));
    if (request?.type === "Q") {
      const sql = request.body.subarray(0, -1).toString();
      if (SEQUENCE_STATE.test(sql)) return encoded(await ask("select 1, false"));
      return encoded(await ask(REPLACED.test(sql) ? TIMEOUTS : sql));
    }
    // A message other than a query means that `pg_dump` is disconnecting.
    if (request !== undefined) {
      isInSession = false;
      await ask("deallocate all");
    }
    return Buffer.alloc(0);
  }

  return {
    select: async (sql, copied) => textRowsOf(await ask(sql, copied)),
    async pgDump(runs) {
      const flag = new Int32Array(new SharedArrayBuffer(4));
      const workerData: PgDumpJob = { runs, flag };
      const worker = new Worker(builtModule("pg-dump"), { workerData, env: {}, execArgv: [] });
      try {
        for await (const [next] of on(worker, "message") as AsyncIterable<[PgDumpMessage]>) {
          if ("scripts" in next) return next.scripts;
          worker.postMessage(new Uint8Array(await answer(next.request)), []);
          Atomics.store(flag, 0, 1);
          Atomics.notify(flag, 0);
        }
        return [];
      } finally {
        await worker.terminate();
      }
    },
  };
}

async function logIn(connection: LiveConnection): Promise<void> {
  const { isTls, user = "postgres", database = user, password } = connection.peer;
  if (isTls) {
    const reply = await connection.ask(message("?", REQUEST.ssl).subarray(1), (input) => input.take(1));
    if (reply.toString() !== "S") throw new Error("it refuses TLS");
    await connection.secure();
  }
  const settings = { user, database, application_name: "cache-sim record", client_encoding: "UTF8" };
  const { body } = await connection.ask(startupOf(VERSION_3, settings), readChecked);
  const method = body.readInt32BE();
  if (method === AUTHENTICATION.ok) return;
  if (password === undefined) throw new Error("it asks for a password, and the program has none");
  const reply = (...parts: (string | number | Buffer)[]) =>
    connection.ask(message("p", ...parts), readChecked);
  if (method === AUTHENTICATION.cleartext) await reply(password);
  else if (method === AUTHENTICATION.md5) await reply(postgresMd5(user, password, body.subarray(4)));
  else if (method === AUTHENTICATION.sasl) {
    await logInByScram({ algorithm: "sha256", user: "", password }, async (text, isFirst) => {
      const head = isFirst ? ["SCRAM-SHA-256", text.length] : [];
      return (await reply(...head, Buffer.from(text))).body.toString("utf8", 4);
    });
    await connection.read(readChecked);
  } else throw new Error("it asks for a login without a password, such as Kerberos, which is not supported");
}
