/**
 * Detects a program that keeps retrying a command that `cache()` does not support. Job queue workers do this
 * without pausing, which wastes minutes of CPU time. The detector only reads traffic, so it does not affect
 * other runs.
 */
import type { MachineEnv } from "../../engine/world/machines/machine-env.ts";
import type { Socket } from "../../engine/world/sockets/port.ts";
import { howToUse } from "../backends/needs.ts";
import type { WriteListener } from "../nodejs/program-instance.ts";

/**
 * The size of a leaky bucket of rejected commands, drained by time and by client requests. A full bucket
 * means a retry loop.
 */
const REFUSALS_MAX = 250;
const ALLOWED_PER_SECOND = 5;
const ALLOWED_PER_REQUEST = 20;

const REFUSAL =
  /^-(?:ERR unknown command '([^'\r]*)'|CROSSSLOT .*(a script)|CROSSSLOT |ERR (?:Unknown Redis command called from script|Script attempted to access a non local key))/m;

function commandOf([reply, name, script]: RegExpExecArray): string {
  if (name !== undefined) return name.toUpperCase();
  if (script !== undefined || reply.includes("non local key"))
    return "EVAL or EVALSHA of a script with several keys";
  return reply.includes("CROSSSLOT")
    ? "a command or transaction with several keys"
    : "EVAL or EVALSHA of a script with an unknown command";
}

export interface RefusalLoops {
  /** Listens for client requests. Each one raises the number of rejected commands that is tolerated. */
  readonly requested: WriteListener;
  /** Returns a listener that counts the error replies sent by a `cache()` machine. */
  repliesOf(machine: MachineEnv, service: string): WriteListener;
}

/** @param found called with a message for the user, and the server side of the looping connection */
export function watchRefusals(found: (problem: string, connection: Socket) => void): RefusalLoops {
  let [count, lastUs] = [0, -1];
  return {
    requested: () => void (count = Math.max(0, count - ALLOWED_PER_REQUEST)),
    repliesOf: (machine, service) => (bytes, connection) => {
      const nowUs = machine.trueUs();
      // Replies sent at the same instant belong to one pipeline, so count them once.
      if (nowUs === lastUs) return;
      const refusal = REFUSAL.exec(
        Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString("latin1"),
      );
      if (refusal === null) return;
      count = Math.max(0, count - ((nowUs - lastUs) / 1e6) * ALLOWED_PER_SECOND) + 1;
      lastUs = nowUs;
      if (count < REFUSALS_MAX) return;
      count = 0;
      const program = machine.sockets.nameOf?.(connection.remote.address) ?? "a program";
      found(
        `${program} needs what \`cache()\` lacks, so it cannot be tested with it: it keeps sending ${commandOf(refusal)} to ${service}, which refuses that. ` +
          `${service} is \`cache()\`, which has no lists, sorted sets or streams. ${howToUse("redis")}`,
        connection,
      );
    },
  };
}
