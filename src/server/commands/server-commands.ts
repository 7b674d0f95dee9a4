/** Small server commands that tools send, such as TIME, ROLE and SLOWLOG. Most have a fixed reply. */
import { Failure, OK, type Reply } from "../protocol/reply.ts";
import { type Text, wordOf } from "../text.ts";
import { countOf } from "./numbers.ts";
import { action, type PlainCommands } from "./plain-command.ts";
import { withSubcommands } from "./subcommands.ts";

/** The reply to TIME: the Unix time in seconds, and the microseconds within that second. */
export function timeReply(wallMs: number): Reply {
  const micros = Math.floor(wallMs * 1000);
  return [String(Math.floor(micros / 1_000_000)), String(micros % 1_000_000)];
}

export function timeoutMsOf(text: Text): number {
  const timeoutMs = /^-?\d{1,18}$/.test(wordOf(text)) ? Number(wordOf(text)) : null;
  if (timeoutMs === null) throw new Failure("ERR timeout is not an integer or out of range");
  if (timeoutMs < 0) throw new Failure("ERR timeout is negative");
  return timeoutMs;
}

export const SERVER_COMMANDS: PlainCommands = {
  TIME: {
    arity: 1,
    run: ({ expiryClock }) => timeReply(expiryClock.now().wallMs),
  },
  ROLE: { arity: 1, run: () => ["master", 0, []] },
  /**
   * An acknowledged write has already reached as many nodes as the policy requires, so WAIT returns
   * immediately.
   */
  WAIT: {
    arity: 3,
    run(_host, _client, [, replicas = "", timeout = ""]) {
      countOf(replicas);
      timeoutMsOf(timeout);
      return 0;
    },
  },
  MONITOR: action(1, ({ monitors }, client) => monitors.add(client)),
  SLOWLOG: withSubcommands("SLOWLOG", {
    LEN: { arity: 2, run: () => 0 },
    GET: { arity: -2, run: () => [] },
    RESET: { arity: 2, run: () => OK },
  }),
  LATENCY: withSubcommands("LATENCY", {
    LATEST: { arity: 2, run: () => [] },
    RESET: { arity: -2, run: () => 0 },
  }),
};
