/** Logs in to the user's running MySQL or MariaDB server, with TLS and the usual password plugins. */
import { publicEncrypt } from "node:crypto";
import type { Input, Reading } from "../../../engine/wire/input.ts";
import type { LiveConnection } from "../live/connection.ts";
import { mysqlToken, xor } from "../live/proofs.ts";
import { loginHead, queryOf, readResult, type RowListener } from "./client.ts";
import {
  CAPABILITY,
  ERROR,
  errorOf,
  HEADER_BYTES,
  mysqlChallenge,
  OK,
  packetsOf,
  readPayload,
  sequenceOf,
} from "./wire.ts";

/** Runs a query. @param each if given, receives each row, and no rows are returned */
export type Select = (sql: string, each?: RowListener) => Promise<string[][]>;

const MORE_DATA = 1;
const CACHING_SHA2 = { needsPassword: 4, sendKey: 2 };
const [NATIVE, SHA2] = ["mysql_native_password", "caching_sha2_password"];
const LOCK_WAIT_TIMEOUT = 1205;

function* readChecked(input: Input): Reading<Buffer> {
  const payload = yield* readPayload(input);
  if (payload[0] !== ERROR) return payload;
  const { code, text } = errorOf(payload);
  throw new Error(code === LOCK_WAIT_TIMEOUT ? `${text}: end the session that has locked a table` : text);
}

export async function connectMysql(connection: LiveConnection): Promise<Select> {
  await logIn(connection);
  return async (sql, each) => {
    const rows: string[][] = [];
    const keep: RowListener = (row) => rows.push(row.map((cell) => cell?.toString() ?? ""));
    await connection.ask(queryOf(sql), (input) => readResult(() => readChecked(input), each ?? keep));
    return rows;
  };
}

async function logIn(connection: LiveConnection): Promise<void> {
  const { isTls, path, user = "", password = "" } = connection.peer;
  let { plugin, nonce } = mysqlChallenge(await connection.read(readChecked));
  if (plugin !== SHA2) plugin = NATIVE;
  let sequence = 1;
  function* readNext(input: Input): Reading<Buffer> {
    sequence = sequenceOf(yield* input.peek(HEADER_BYTES)) + 1;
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
  const head = loginHead(CAPABILITY.longPassword | (isTls ? CAPABILITY.tls : 0));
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
