/**
 * Makes one database call fail by replacing its request with one that raises an error. The server ends up in the same state as
 * after a real error: PostgreSQL aborts the transaction, MySQL only the statement, and pipelined responses keep their order.
 */
import { exists, hasFlag } from "@ioredis/commands";
import { serialize } from "bson";
import { HEAD_BYTES, OP_MSG, opMsg } from "./mongodb/wire.ts";
import { message } from "./postgres/wire.ts";
import { respCommand } from "../../engine/wire/resp.ts";
import type { Substituter } from "../wire/decoder.ts";

const POSTGRES_ERRORS = {
  cancel: ["57014", "canceling statement due to statement timeout"],
  deadlock: ["40P01", "deadlock detected"],
};

/** The offset of the last message in `bytes`, or null if that message is incomplete. */
function lastMessageAt(bytes: Buffer, headBytes: number, lengthAt: (at: number) => number): number | null {
  const endOf = (at: number): number => (at + headBytes > bytes.length ? Infinity : at + lengthAt(at));
  let last = 0;
  while (endOf(last) < bytes.length) last = endOf(last);
  return endOf(last) === bytes.length ? last : null;
}

export const failPostgres: Substituter = (bytes, error) => {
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

/** Keeps a simple query's implicit transaction open for 20 ms longer by appending a sleep. Other requests are left unchanged. */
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

/**
 * The SQLSTATE, error number and message of each injected error. A lock wait timeout replaces `deadlock`, because one statement
 * cannot imitate a deadlock's rollback.
 */
const MYSQL_ERRORS = {
  cancel: ["70100", 1317, "Query execution was interrupted"],
  deadlock: ["HY000", 1205, "Lock wait timeout exceeded; try restarting transaction"],
};

/** @param hasAttributes whether a query begins with the number of its attributes */
export function failMysql(hasAttributes: () => boolean): Substituter {
  return (bytes, error) => {
    const last = lastMessageAt(bytes, 4, (at) => 4 + bytes.readUIntLE(at, 3));
    if (last === null) return null;
    const [state, number, text] = MYSQL_ERRORS[error];
    const sql = `SIGNAL SQLSTATE '${state}' SET MYSQL_ERRNO = ${number}, MESSAGE_TEXT = '${text}'`;
    const packet = Buffer.from(`\0\0\0\0\x03${hasAttributes() ? "\0\x01" : ""}${sql}`);
    packet.writeUIntLE(packet.length - 4, 0, 3);
    return { request: Buffer.concat([bytes.subarray(0, last), packet]) };
  };
}

export const failRedis: Substituter = (bytes, _error, { kind }) => {
  if (bytes.toString("latin1", 0, 1) !== "*") return null;
  const [command = ""] = kind.toLowerCase().split(" ");
  const text =
    !exists(command) || !hasFlag(command, "denyoom")
      ? "LOADING Redis is loading the dataset in memory"
      : "OOM command not allowed when used memory > 'maxmemory'.";
  return { request: Buffer.from(respCommand(["EVAL", `return redis.error_reply("${text}")`, "0"])) };
};

/** The command name follows the message header, the document length (4 bytes) and the first field's type (1 byte). */
const COMMAND_NAME_AT = HEAD_BYTES + 4 + 1;

/**
 * Injects an error: misspells the command so that the server rejects it, and replaces the response. MongoDB's own fail points
 * would require test mode.
 */
export const failMongodb: Substituter = (bytes, _error, { transaction }) => {
  const isPlain =
    bytes.length > COMMAND_NAME_AT &&
    bytes.readInt32LE() === bytes.length &&
    bytes.readInt32LE(12) === OP_MSG &&
    bytes[20] === 0;
  if (!isPlain) return null;
  const request = Buffer.from(bytes);
  request.write("x", COMMAND_NAME_AT);
  const error =
    transaction === undefined
      ? { code: 11_601, codeName: "Interrupted", errmsg: "operation was interrupted" }
      : {
          code: 112,
          codeName: "WriteConflict",
          errmsg: "Write conflict during plan execution and yielding is disabled.",
          errorLabels: ["TransientTransactionError"],
        };
  const answer = opMsg(serialize({ ok: 0, ...error }));
  answer.writeInt32LE(bytes.readInt32LE(4), 8);
  return { request, answer };
};
