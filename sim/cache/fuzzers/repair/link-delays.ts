/** Random delays, losses and duplicates for messages between a node and its fake peers. */
import { oneOf, type RandomInt } from "../harness/random.ts";

export const LATE_MS_MAX = 100;

export interface LinkDelays {
  /** If true, each message arrives exactly once, after `oneWayMs`. */
  isCalm: boolean;
  readonly oneWayMs: number;
  /** The peers whose messages are dropped in both directions. */
  readonly silent: Set<string>;
  /** Draws the delay of each copy of a message to or from the peer. An empty list drops the message. */
  readonly delaysOf: (peer: string) => readonly number[];
}

export function createLinkDelays(pick: RandomInt): LinkDelays {
  const linkDelays: LinkDelays = {
    isCalm: false,
    oneWayMs: oneOf(pick, [3, 15, 45]),
    silent: new Set(),
    delaysOf(peer) {
      if (linkDelays.silent.has(peer)) return [];
      if (linkDelays.isCalm) return [linkDelays.oneWayMs];
      const [soonMs, lateMs] = [pick(10), pick(LATE_MS_MAX)];
      return oneOf(pick, [[0], [0], [soonMs], [soonMs], [lateMs], [0, lateMs], []]);
    },
  };
  return linkDelays;
}
