/** Extracts the login and the databases that a client uses from a recorded PostgreSQL connection. */
import type { Reading } from "../../../engine/wire/input.ts";
import { type LoginWatch, scramPassword } from "../live/login-watch.ts";
import { postgresMd5 } from "../live/proofs.ts";
import { AUTHENTICATION, readFirstMessage, readMessage, REQUEST, startupFieldsOf } from "./wire.ts";

export const startsPostgres = (first: Buffer): boolean =>
  first.toString("latin1", 0, 2) === "\0\0" &&
  ["\0\x03\0", "\x04\xd2\x16"].includes(first.toString("latin1", 4, 7));

export function* watchPostgres({ client, server, candidates, learn, found }: LoginWatch): Reading {
  let first = yield* readFirstMessage(client);
  for (; first.readUInt16BE() !== 3; first = yield* readFirstMessage(client)) {
    if (first.readInt32BE() === REQUEST.cancel) return;
    // Skip the server's one-byte reply to the TLS request.
    yield* server.take(1);
  }
  const { user = "", database } = startupFieldsOf(first);
  let [search, clientFirst]: [(() => string | undefined) | undefined, string] = [undefined, ""];
  for (let next = yield* readMessage(server); next.type !== "Z"; next = yield* readMessage(server)) {
    if (next.type === "E") return;
    const [method, given] = [next.type === "R" ? next.body.readInt32BE() : 0, next.body.subarray(4)];
    if (method === AUTHENTICATION.ok || !Object.values(AUTHENTICATION).includes(method)) continue;
    const { body } = yield* readMessage(client);
    const [text, seen] = [body.toString().replace(/\0$/, ""), candidates()];
    if (method === AUTHENTICATION.sasl) clientFirst = body.toString("utf8", body.indexOf(0) + 5);
    else if (method === AUTHENTICATION.cleartext) search = () => text;
    else if (method === AUTHENTICATION.saslContinue)
      search = () => scramPassword(user, [clientFirst, given.toString(), text], seen);
    else
      search = () =>
        seen.hashed
          .flatMap((each) => [each.slice(0, -user.length), each])
          .find((password) => postgresMd5(user, password, given) === text);
  }
  found({ protocol: "postgres", user, database: database || user, ...(search && learn(user, search)) });
}
