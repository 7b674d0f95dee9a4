/** A minimal client for MySQL and MariaDB. */
import { publicEncrypt } from "node:crypto";
import { packetsOf, queryOf } from "./client.ts";
import { Fields, type Input, type Reading } from "../../../engine/wire/input.ts";
import { cellOf, countOf, EOF, ERROR, OK, readPayload, USER_AT } from "./wire.ts";
import type { Connection } from "../live/connection.ts";
import { mysqlChallenge, mysqlToken, xor } from "../live/proofs.ts";

/** Runs a query. @param each if given, receives each row, and no rows are returned */
export type Select = (sql: string, each?: (row: (Buffer | null)[]) => void) => Promise<string[][]>;

/** The client capability flags: protocol 4.1, 4.1-style authentication and authentication plugins. */
const CAPABILITIES = 0x8_8201;
const [SSL, UTF8MB4, MORE_DATA] = [0x800, 45, 1];
const CACHING_SHA2 = { needsPassword: 4, sendKey: 2 };
const [NATIVE, SHA2] = ["mysql_native_password", "caching_sha2_password"];
const LOCK_WAIT_TIMEOUT = 1205;

function* readChecked(input: Input): Reading<Buffer> {
  const payload = yield* readPayload(input);
  if (payload[0] !== ERROR) return payload;
  const advice =
    payload.readUInt16LE(1) === LOCK_WAIT_TIMEOUT ? ": end the session that has locked a table" : "";
  throw new Error(`${payload.toString("utf8", 3).replace(/^#.{5}/, "")}${advice}`);
}

function* readRows(input: Input, each: (row: (Buffer | null)[]) => void): Reading {
  const head = yield* readChecked(input);
  if (head[0] === OK) return;
  const length = countOf(new Fields(head));
  for (let index = 0; index <= length; index++) yield* readChecked(input);
  for (;;) {
    const payload = yield* readChecked(input);
    if (payload[0] === EOF && payload.length < 9) return;
    const fields = new Fields(payload);
    each(Array.from({ length }, () => cellOf(fields)));
  }
}

export async function connectMysql(connection: Connection): Promise<Select> {
  await logIn(connection);
  return async (sql, each) => {
    const rows: string[][] = [];
    const keep = (row: (Buffer | null)[]): void => void rows.push(row.map((cell) => cell?.toString() ?? ""));
    await connection.ask(queryOf(sql), (input) => readRows(input, each ?? keep));
    return rows;
  };
}

async function logIn(connection: Connection): Promise<void> {
  const { isTls, path, user = "", password = "" } = connection.peer;
  let { plugin, nonce } = mysqlChallenge(await connection.read(readChecked));
  if (plugin !== SHA2) plugin = NATIVE;
  let sequence = 1;
  function* readNext(input: Input): Reading<Buffer> {
    sequence = ((yield* input.peek(4))[3] as number) + 1;
    return yield* readChecked(input);
  }
  const ask = (payload: Buffer): Promise<Buffer> => connection.ask(packetsOf(payload, sequence), readNext);
  const clear = Buffer.from(`${password}\0`);
  function token(): Buffer {
    if (plugin === "mysql_clear_password" && isTls) return clear;
    if (plugin !== NATIVE && plugin !== SHA2) throw new Error(`logins with ${plugin} are not supported`);
    return password === ""
      ? Buffer.alloc(0)
      : mysqlToken(plugin === SHA2 ? "sha256" : "sha1", password, nonce);
  }
  const head = Buffer.alloc(USER_AT);
  head.writeUInt32LE(CAPABILITIES | (isTls ? SSL : 0));
  head[8] = UTF8MB4;
  if (isTls) {
    connection.send(packetsOf(head, sequence++));
    await connection.secure();
  }
  const first = token();
  let reply = await ask(
    Buffer.concat([
      head,
      Buffer.from(`${user}\0`),
      Buffer.of(first.length),
      first,
      Buffer.from(`${plugin}\0`),
    ]),
  );
  while (reply[0] !== OK) {
    if (reply[0] !== MORE_DATA) {
      ({ plugin, nonce } = mysqlChallenge(reply));
      reply = await ask(token());
    } else if (reply.length > 2) reply = await ask(publicEncrypt(reply.subarray(1), xor(clear, nonce)));
    else if (reply[1] !== CACHING_SHA2.needsPassword) reply = await connection.read(readNext);
    else reply = await ask(isTls || path !== undefined ? clear : Buffer.of(CACHING_SHA2.sendKey));
  }
}
