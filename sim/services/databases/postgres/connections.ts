/** Connection handling shared by all servers that implement the PostgreSQL wire protocol. */
import type { Socket } from "node:net";
import { type Input, withoutWaiting } from "../../../engine/wire/input.ts";
import { errorMessage, type Problem, readFirstMessage, REQUEST } from "./wire.ts";

export const PORT = 5432;
/** How long a simulated PostgreSQL server rejects clients after a restart, to imitate crash recovery. */
export const RECOVERY_MS = 200;
export const STARTING: Problem = {
  severity: "FATAL",
  code: "57P03",
  text: "the database system is starting up",
};
const LAST_WORDS_MS = 10;

/**
 * Declines encryption requests, and closes connections that only cancel a query.
 *
 * @returns the startup message, or null if it has not arrived yet
 */
export function takeStartup(input: Input, socket: Socket): Buffer | null {
  for (;;) {
    const first = withoutWaiting(readFirstMessage(input));
    if (first === undefined) return null;
    const code = first.readInt32BE(0);
    if (code === REQUEST.cancel) {
      socket.end();
      return null;
    }
    if (code !== REQUEST.ssl && code !== REQUEST.gss) return first;
    socket.write("N");
  }
}

/** On SIGTERM, sends a shutdown error to all clients and exits. */
export function endOnSigterm(sockets: () => Iterable<Socket>): void {
  process.on("SIGTERM", () => {
    const text = "terminating connection due to administrator command";
    for (const socket of sockets()) socket.end(errorMessage({ severity: "FATAL", code: "57P01", text }));
    setTimeout(() => process.exit(0), LAST_WORDS_MS);
  });
}
