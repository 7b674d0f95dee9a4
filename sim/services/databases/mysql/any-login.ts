/**
 * Rewrites the MariaDB or MySQL handshake so that any password and database are accepted. MariaDB seeds each session from the
 * CPU's cycle counter, so for determinism we replace its challenge and reseed `RAND()` just before the first command.
 */
import type { ConnectionEnds, Translator } from "../../backends/installed/installed-server.ts";
import {
  afterFirstPacket,
  createDatabase,
  packetsOf,
  payloadsOf,
  queryOf,
  readLogin,
  runScripts,
  sequenceOf,
  withFixedChallenge,
} from "./client.ts";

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
    const { database, isPlain, withoutPassword } = readLogin(payload);
    // Errors are ignored here, because the server then tells the client that the database does not exist.
    if (database !== "" && database !== existing) runScripts(connect(), [createDatabase(database)], false);
    phase = isPlain ? "authentication" : "commands";
    return withoutPassword;
  }

  function fromClient(bytes: Buffer): void {
    if (phase === "seeding" || phase === "commands") return toServer(bytes);
    const all = Buffer.concat([held, bytes]);
    const [payload] = payloadsOf(all);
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
