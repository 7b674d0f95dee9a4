/** Extracts the login and the databases that a client uses from a recorded MySQL connection. */
import type { Reading } from "../../../engine/wire/input.ts";
import type { LoginWatch } from "../live/login-watch.ts";
import { mysqlToken } from "../live/proofs.ts";
import {
  CAPABILITY,
  COMMAND,
  EOF,
  ERROR,
  HEADER_BYTES,
  LOGIN_HEAD_BYTES,
  mysqlChallenge,
  OK,
  parseLogin,
  readPayload,
  sequenceOf,
} from "./wire.ts";

export const startsMysql = (first: Buffer): boolean => first.toString("latin1", 1, 5) === "\0\0\0\x0a";

const USE = /(?:^|;)\s*use\s+(?:`([^`]+)`|([\w$]+))\s*(?:;|$)/gi;
/**
 * Matches the database in `FROM db.table`. Used only if none is selected, since otherwise a dotted name is
 * usually a column.
 */
const QUALIFIED = /\b(?:from|join|into|update)\s+(?:`([^`]+)`|([\w$]+))\./gi;
const OWN_DATABASES = /^(?:mysql|sys|information_schema|performance_schema)$/i;

export function* watchMysql({ client, server, candidates, learn, found, ignoreServer }: LoginWatch): Reading {
  let challenge = mysqlChallenge(yield* readPayload(server));
  let login = yield* readPayload(client);
  // A packet this short is a TLS request. The real login follows it.
  if (login.length === LOGIN_HEAD_BYTES) login = yield* readPayload(client);
  const { user, capabilities, database: selected, token: firstToken } = parseLogin(login);
  let [token, seen] = [firstToken, candidates()];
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
  use(selected);
  let hasDatabase = selected !== "";
  while ((capabilities & CAPABILITY.compression) === 0) {
    const isCommand = sequenceOf(yield* client.peek(HEADER_BYTES)) === 0;
    const payload = yield* readPayload(client);
    if (!isCommand) continue;
    // Skip the two-byte query attributes header before the SQL text. Drivers send no attributes.
    const at = payload[0] === COMMAND.query && (capabilities & CAPABILITY.queryAttributes) !== 0 ? 3 : 1;
    const text = payload.toString("utf8", at, 1000);
    const used =
      payload[0] === COMMAND.use ? [text] : [...text.matchAll(USE)].map((match) => match[1] ?? match[2]);
    hasDatabase ||= used.length > 0;
    for (const database of hasDatabase
      ? used
      : [...text.matchAll(QUALIFIED)].map((match) => match[1] ?? match[2]))
      use(database);
  }
}
