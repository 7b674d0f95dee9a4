/**
 * Rewrites the MariaDB or MySQL handshake so that any password and database are accepted. MariaDB seeds each
 * session from the CPU's cycle counter, so for determinism we replace its challenge and reseed `RAND()` just
 * before the first command.
 */
import { readAll } from "../../../engine/wire/input.ts";
import type { ConnectionEnds, Translator } from "../../backends/installed/installed-server.ts";
import { createDatabase, queryOf, runScripts } from "./client.ts";
import {
  CAPABILITY,
  ERROR,
  HEADER_BYTES,
  LOGIN_HEAD_BYTES,
  packetsOf,
  parseLogin,
  readPayload,
  sequenceOf,
} from "./wire.ts";

const SEED_SESSION = "set rand_seed1 = crc32(concat(connection_id(), now(6))), rand_seed2 = crc32(now(6))";
const NOTHING: Buffer = Buffer.alloc(0);

/** @param existing the database that already exists. Any other is created when a client logs in to it. */
export function translateLogin(
  { toServer, toClient, connect }: ConnectionEnds,
  existing: string,
): Translator {
  let phase: "login" | "authentication" | "seeding" | "commands" = "login";
  let held = NOTHING;

  function logIn(payload: Buffer): Buffer {
    // Encrypted or compressed traffic cannot be rewritten, so it passes unchanged after this packet.
    phase = "commands";
    if (payload.length <= LOGIN_HEAD_BYTES) return payload;
    const { database, capabilities, withoutToken } = parseLogin(payload);
    // Errors are ignored here, because the server then tells the client that the database does not exist.
    if (database !== "" && database !== existing) runScripts(connect(), [createDatabase(database)], false);
    if ((capabilities & CAPABILITY.compression) === 0) phase = "authentication";
    return withoutToken;
  }

  function fromClient(bytes: Buffer): void {
    if (phase === "seeding" || phase === "commands") return toServer(bytes);
    const all = Buffer.concat([held, bytes]);
    const [payload] = readAll(all, readPayload);
    held = payload === undefined ? all : NOTHING;
    if (payload === undefined) return;
    if (phase === "authentication" && sequenceOf(all) === 0) {
      phase = "seeding";
      return toServer(Buffer.concat([queryOf(SEED_SESSION), all]));
    }
    toServer(packetsOf(phase === "login" ? logIn(payload) : NOTHING, sequenceOf(all)));
    fromClient(afterFirstPacket(all));
  }

  function fromServer(bytes: Buffer): void {
    if (phase !== "seeding") return toClient(phase === "login" ? withFixedChallenge(bytes) : bytes);
    phase = "commands";
    toClient(afterFirstPacket(bytes));
  }

  return { fromClient, fromServer };
}

const afterFirstPacket = (bytes: Buffer): Buffer => bytes.subarray(HEADER_BYTES + bytes.readUIntLE(0, 3));

/**
 * Replaces the random password challenge in a server greeting with a constant. It is stored in two parts
 * after the version.
 */
function withFixedChallenge(greeting: Buffer): Buffer {
  if (greeting[HEADER_BYTES] === ERROR) return greeting;
  const at = greeting.indexOf(0, HEADER_BYTES) + 5;
  return Buffer.from(greeting)
    .fill("x", at, at + 8)
    .fill("x", at + 27, at + 39);
}
