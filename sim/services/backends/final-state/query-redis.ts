/** One command of an invariant, in RESP2. */
import type { Connection } from "../installed/server-process.ts";

export function queryRedis(connection: Connection, words: readonly unknown[]): unknown {
  const parts = words.map(String).map((word) => `$${Buffer.byteLength(word)}\r\n${word}\r\n`);
  return readReply(
    connection.ask(`*${parts.length}\r\n${parts.join("")}`, (bytes) => readReply(bytes) !== undefined),
  );
}

/** Undefined while it is incomplete. */
function readReply(bytes: Buffer): unknown {
  let at = 0;
  function next(): unknown {
    const end = bytes.indexOf("\r\n", at);
    if (end < 0) return undefined;
    const [type, text] = [bytes.toString("latin1", at, at + 1), bytes.toString("utf8", at + 1, end)];
    const number = Number(text);
    at = end + 2;
    if (type === "-") throw new Error(text);
    if (type === "+") return text;
    if (type === ":") return Number.isSafeInteger(number) ? number : text;
    if (number < 0) return null;
    if (type === "$")
      return (at += number + 2) > bytes.length ? undefined : bytes.toString("utf8", end + 2, at - 2);
    const items = Array.from({ length: number }, next);
    return items.includes(undefined) ? undefined : items;
  }
  return next();
}
