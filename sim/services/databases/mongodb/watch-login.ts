/** Extracts the login and the databases that a client uses from a recorded MongoDB connection. */
import type { Reading } from "../../../engine/wire/input.ts";
import { type LoginWatch, scramPassword, type SeenLogin } from "../live/login-watch.ts";
import { HEADER_BYTES, OP, opOf, parseMessage, readMongodb, uncompressed } from "./wire.ts";

export const startsMongodb = (first: Buffer): boolean =>
  first.length >= HEADER_BYTES && [OP.query, OP.message].includes(opOf(first));

const ZLIB = 2;
const BSON = { text: "\x02", binary: "\x05" };
/**
 * Commands that name a collection. Only these count as using the `admin` database, since drivers send others
 * there on their own.
 */
const ON_COLLECTION = /^(?:find|insert|update|delete|aggregate|count|distinct|findAndModify|createIndexes)\0/;

/** Returns the value of the last BSON field with this name, at any depth. */
function fieldOf(bytes: Buffer, type: keyof typeof BSON, name: string): string | undefined {
  const start = bytes.lastIndexOf(`${BSON[type]}${name}\0`);
  if (start < 0) return undefined;
  const at = start + name.length + 6;
  const length = bytes.readInt32LE(at - 4);
  return type === "text"
    ? bytes.toString("utf8", at, at + length - 1)
    : bytes.toString("utf8", at + 1, at + 1 + length);
}

/** Returns a message's database, and the bytes of its command starting at the command name. */
function commandOf(message: Buffer): { readonly database: string; readonly command: Buffer } {
  if (opOf(message) === OP.compressed)
    return message[24] === ZLIB
      ? commandOf(uncompressed(message))
      : { database: "", command: Buffer.alloc(0) };
  if (opOf(message) !== OP.message)
    return { database: message.toString("utf8", 20, message.indexOf(".", 20)), command: message };
  const command = parseMessage(message, (bytes) => bytes).body.subarray(5);
  return { database: fieldOf(command, "text", "$db") ?? "", command };
}

export function* watchMongodb({
  client,
  server,
  candidates,
  learn,
  found,
  foundReplicaSet,
  ignoreServer,
}: LoginWatch): Reading {
  let credentials: Partial<SeenLogin> = {};
  const scram: string[] = [];
  let isLoggingIn = true;
  for (;;) {
    const { database, command } = commandOf(yield* readMongodb(client));
    const payload = isLoggingIn ? fieldOf(command, "binary", "payload") : undefined;
    const isScram = payload !== undefined && /^(?:n,,n=|c=biws,|$)/.test(payload);
    const isOwn = ["", "admin", "config", "local", "system", "$external"].includes(database);
    if (
      !isScram &&
      (!isOwn || (database === "admin" && ON_COLLECTION.test(command.toString("latin1", 0, 16))))
    ) {
      if (!/^(?:hello|ismaster)\0/i.test(command.toString("latin1", 0, 9))) {
        isLoggingIn = false;
        ignoreServer();
        found({ protocol: "mongodb", database, ...credentials });
      }
    }
    if (!isLoggingIn) continue;
    const seen = isScram ? candidates() : undefined;
    const reply = yield* readMongodb(server);
    const [name, answer] = [fieldOf(reply, "text", "setName"), fieldOf(reply, "binary", "payload") ?? ""];
    if (name !== undefined) foundReplicaSet(name);
    // Stop parsing a monitoring connection, on which the server streams replies without further requests.
    if (command.includes("maxAwaitTimeMS\0")) return;
    if (payload?.startsWith("n,,n=") === true) scram.splice(0, 2, payload, answer);
    else if (seen !== undefined && answer.startsWith("v=")) {
      const user = (/n=([^,]*)/.exec(scram[0] ?? "")?.[1] ?? "")
        .replaceAll("=2C", ",")
        .replaceAll("=3D", "=");
      const search = (): string | undefined => scramPassword(user, [...scram, payload as string], seen);
      credentials = { user, authSource: database, ...learn(`${database}.${user}`, search) };
    }
  }
}
