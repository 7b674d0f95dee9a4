/** A program that uses a cache without a pause lets timers and sockets have their turn, again and again. */
import { createControlledClock } from "@phyxius/clock";
import { createCache } from "../../../src/index.ts";
import type { Pick } from "./drawn-messages.ts";
import { shifted } from "./slow-nodes.ts";

const POLICIES = ["abd", "paxos", "quorum", "async-primary"] as const;
const CALLS_PER_TURN = 70;

/** Returns what is wrong, or null. */
export async function checkTurns(pick: Pick): Promise<string | null> {
  let turns = 0;
  const clock = shifted(createControlledClock(), { wallMs: 0, monoMs: 0 });
  const policy = POLICIES[pick(POLICIES.length)];
  const cache = createCache({
    clock: { ...clock, giveWay: async () => void turns++ },
    policy,
    random: () => 0.5,
  });
  const calls = { set: () => cache.set("busy", 1), get: () => cache.get("busy") };
  try {
    for (const [name, call] of Object.entries(calls)) {
      const before = turns;
      for (let count = 0; count < CALLS_PER_TURN; count++) await call();
      if (turns === before)
        return `${CALLS_PER_TURN} calls of ${name} in a row left timers no turn under ${policy}`;
    }
    return null;
  } finally {
    await cache.stop();
  }
}
