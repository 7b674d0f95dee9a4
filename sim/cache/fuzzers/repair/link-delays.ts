/** What becomes of messages between a node and its fake peers. */
import { oneOf, type RandomInt } from "../harness/random.ts";

/** No message takes longer. */
export const LATE_MS_MAX = 100;

export interface LinkDelays {
  /** Each message arrives once, after `oneWayMs`. */
  isCalm: boolean;
  readonly oneWayMs: number;
  /** Nothing reaches these, or comes from them. */
  readonly silent: Set<string>;
  /** How long each copy of a message to or from the peer takes. */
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
