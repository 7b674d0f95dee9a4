/** Extracts a client's login and the databases that it uses from the bytes of its connection. */
import { inflateSync } from "node:zlib";
import type { Input, Reading } from "../../../engine/wire/input.ts";
import { HEAD_BYTES, OP_MSG, readMongodb } from "../../databases/mongodb/wire.ts";
import {
  databaseOfLogin,
  EOF,
  ERROR,
  HEADER_BYTES,
  OK,
  readPayload,
  USER_AT,
} from "../../databases/mysql/wire.ts";
import { readFirstMessage, readMessage, startupFieldsOf } from "../../databases/postgres/wire.ts";
import { readResp } from "../../../engine/wire/resp.ts";
import type { Candidates } from "./passwords.ts";
import type { Peer } from "../../databases/live/peer.ts";
import {
  mongodbDigest,
  mysqlChallenge,
  mysqlToken,
  postgresMd5,
  scramProof,
} from "../../databases/live/proofs.ts";

export type Login = Pick<
  Peer,
  "protocol" | "database" | "user" | "password" | "authSource" | "hasUnknownPassword"
>;

export interface Watch {
  readonly client: Input;
  readonly server: Input;
  readonly candidates: () => Candidates;
  /** Finds a user's password with `search`. The result is memoized per server and user. */
  readonly learn: (user: string, search: () => string | undefined) => Partial<Login>;
  readonly found: (login: Login) => void;
  readonly foundReplicaSet: (name: string) => void;
  /** Stops buffering the bytes that the server sends. */
  readonly ignoreServer: () => void;
}

/** Picks a protocol parser from a connection's first bytes. @param isFromClient whether the client sent them */
export function watchOf(bytes: Buffer, isFromClient: boolean): (watch: Watch) => Reading {
  const text = bytes.toString("latin1", 0, 8192);
  const named = (protocol: Peer["protocol"]) =>
    function* ({ client, server, found }: Watch): Reading {
      yield* (isFromClient ? client : server).peek();
      found({ protocol });
    };
  if (!isFromClient) {
    if (/^220[ -]/.test(text)) return named("smtp");
    // An HTTP/2 server may send first, starting with a SETTINGS frame.
    if (text.startsWith("\x04\0\0\0\0\0", 3)) return named("http");
    return text.startsWith("\0\0\0\x0a", 1) ? watchMysql : named("unknown");
  }
  if (/^\*\d+\r\n/.test(text)) return watchRedis;
  if (/^[A-Z-]+ \S+ HTTP\//.test(text)) return named("http");
  if (text.startsWith("\0\0") && ["\0\x03\0", "\x04\xd2\x16"].includes(text.slice(4, 7)))
    return watchPostgres;
  return bytes.length >= 16 && [OP_QUERY, OP_MSG].includes(bytes.readInt32LE(12))
    ? watchMongodb
    : named("unknown");
}

/** @param messages the client's first SCRAM message, the server's first, and the client's final one */
function scramPassword(
  user: string,
  [clientFirst = "", serverFirst = "", last = ""]: readonly string[],
  { keys, hashed }: Candidates,
): string | undefined {
  const [clientFinal = "", proof = ""] = last.split(",p=");
  const messages = { clientFirst, serverFirst, clientFinal };
  if (Buffer.from(proof, "base64").length === 32)
    return keys.find((key) => scramProof("sha256", key, messages) === proof);
  const prefix = `${user}:mongo:`;
  return hashed
    .flatMap((text) => (text.startsWith(prefix) ? [text.slice(prefix.length)] : []))
    .find((password) => scramProof("sha1", mongodbDigest(user, password), messages) === proof);
}

const POSTGRES = { cancel: 80_877_102, cleartext: 3, md5: 5, sasl: 10, saslContinue: 11 };

function* watchPostgres({ client, server, candidates, learn, found }: Watch): Reading {
  let first = yield* readFirstMessage(client);
  for (; first.readUInt16BE() !== 3; first = yield* readFirstMessage(client)) {
    if (first.readInt32BE() === POSTGRES.cancel) return;
    // Skip the server's one-byte reply to the TLS request.
    yield* server.take(1);
  }
  const { user = "", database } = startupFieldsOf(first);
  let [search, clientFirst]: [(() => string | undefined) | undefined, string] = [undefined, ""];
  for (let next = yield* readMessage(server); next.type !== "Z"; next = yield* readMessage(server)) {
    if (next.type === "E") return;
    const [method, given] = [next.type === "R" ? next.body.readInt32BE() : 0, next.body.subarray(4)];
    if (!Object.values(POSTGRES).includes(method)) continue;
    const { body } = yield* readMessage(client);
    const [text, seen] = [body.toString().replace(/\0$/, ""), candidates()];
    if (method === POSTGRES.sasl) clientFirst = body.toString("utf8", body.indexOf(0) + 5);
    else if (method === POSTGRES.cleartext) search = () => text;
    else if (method === POSTGRES.saslContinue)
      search = () => scramPassword(user, [clientFirst, given.toString(), text], seen);
    else
      search = () =>
        seen.hashed
          .flatMap((each) => [each.slice(0, -user.length), each])
          .find((password) => postgresMd5(user, password, given) === text);
  }
  found({ protocol: "postgres", user, database: database || user, ...(search && learn(user, search)) });
}

const MYSQL = { compression: 0x400_0020, queryAttributes: 0x800_0000, moreData: 1, initDb: 2, query: 3 };
const USE = /(?:^|;)\s*use\s+(?:`([^`]+)`|([\w$]+))\s*(?:;|$)/gi;
/** Matches the database in `FROM db.table`. Used only if none is selected, since otherwise a dotted name is usually a column. */
const QUALIFIED = /\b(?:from|join|into|update)\s+(?:`([^`]+)`|([\w$]+))\./gi;
const OWN_DATABASES = /^(?:mysql|sys|information_schema|performance_schema)$/i;

function* watchMysql({ client, server, candidates, learn, found, ignoreServer }: Watch): Reading {
  let challenge = mysqlChallenge(yield* readPayload(server));
  let login = yield* readPayload(client);
  // A packet this short is a TLS request. The real login follows it.
  if (login.length === USER_AT) login = yield* readPayload(client);
  const end = login.indexOf(0, USER_AT);
  const user = login.toString("utf8", USER_AT, end);
  let [token, seen] = [login.subarray(end + 2, end + 2 + (login[end + 1] ?? 0)), candidates()];
  for (let reply = yield* readPayload(server); reply[0] !== OK; reply = yield* readPayload(server)) {
    if (reply[0] === ERROR) return;
    if (reply[0] === EOF) {
      challenge = mysqlChallenge(reply);
      [token, seen] = [yield* readPayload(client), candidates()];
    }
  }
  ignoreServer();
  const search = (): string | undefined =>
    challenge.plugin === "mysql_clear_password"
      ? token.toString().replace(/\0$/, "")
      : seen.hashed.find((each) =>
          mysqlToken(token.length === 20 ? "sha1" : "sha256", each, challenge.nonce).equals(token),
        );
  const credentials = { protocol: "mysql", user, ...(token.length > 1 && learn(user, search)) } as const;
  function use(database = ""): void {
    if (database !== "" && !OWN_DATABASES.test(database)) found({ ...credentials, database });
  }
  use(databaseOfLogin(login));
  let hasDatabase = databaseOfLogin(login) !== "";
  const capabilities = login.readUInt32LE();
  while ((capabilities & MYSQL.compression) === 0) {
    const isCommand = (yield* client.peek(HEADER_BYTES))[3] === 0;
    const payload = yield* readPayload(client);
    if (!isCommand) continue;
    // Skip the two-byte query attributes header before the SQL text. Drivers send no attributes.
    const at = payload[0] === MYSQL.query && (capabilities & MYSQL.queryAttributes) !== 0 ? 3 : 1;
    const text = payload.toString("utf8", at, 1000);
    const used =
      payload[0] === MYSQL.initDb ? [text] : [...text.matchAll(USE)].map((match) => match[1] ?? match[2]);
    hasDatabase ||= used.length > 0;
    for (const database of hasDatabase
      ? used
      : [...text.matchAll(QUALIFIED)].map((match) => match[1] ?? match[2]))
      use(database);
  }
}

const [OP_QUERY, OP_COMPRESSED, ZLIB] = [2004, 2012, 2];
const BSON = { text: "\x02", binary: "\x05" };
/** Commands that name a collection. Only these count as using the `admin` database, since drivers send others there on their own. */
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
  const code = message.readInt32LE(12);
  if (code === OP_COMPRESSED) {
    if (message[24] !== ZLIB) return { database: "", command: Buffer.alloc(0) };
    return commandOf(
      Buffer.concat([Buffer.alloc(12), message.subarray(16, 20), inflateSync(message.subarray(25))]),
    );
  }
  if (code !== OP_MSG)
    return { database: message.toString("utf8", 20, message.indexOf(".", 20)), command: message };
  let at = HEAD_BYTES;
  while (message[at - 1] !== 0) at += message.readInt32LE(at) + 1;
  const command = message.subarray(at + 5, at + message.readInt32LE(at));
  return { database: fieldOf(command, "text", "$db") ?? "", command };
}

function* watchMongodb({
  client,
  server,
  candidates,
  learn,
  found,
  foundReplicaSet,
  ignoreServer,
}: Watch): Reading {
  let credentials: Partial<Login> = {};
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

function* watchRedis({ client, found }: Watch): Reading {
  for (;;) {
    const words = (yield* readResp(client)) as string[];
    const [name, , option] = words.map((word) => word.toUpperCase());
    const login =
      name === "AUTH" ? words.slice(1) : name === "HELLO" && option === "AUTH" ? words.slice(3, 5) : [];
    if (login.length === 0 && (name === "HELLO" || name === "CLIENT")) continue;
    const [password, user = "default"] = login.toReversed();
    return found({
      protocol: "redis",
      ...(user !== "default" && { user }),
      ...(password !== undefined && { password }),
    });
  }
}
