/** What becomes of messages between a node and its played peers. */
import type { Pick } from "../../drawn-messages.ts";
import { oneOf } from "../timed-cluster.ts";

/** No message takes longer. */
export const LATE_MS_MAX = 100;

export interface Weather {
  /** Each message arrives once, after `oneWayMs`. */
  isCalm: boolean;
  readonly oneWayMs: number;
  /** Nothing reaches these, or comes from them. */
  readonly silent: Set<string>;
  /** How long each copy of a message to or from the peer takes. */
  readonly delaysOf: (peer: string) => readonly number[];
}

export function createWeather(pick: Pick): Weather {
  const weather: Weather = {
    isCalm: false,
    oneWayMs: oneOf(pick, [3, 15, 45]),
    silent: new Set(),
    delaysOf(peer) {
      if (weather.silent.has(peer)) return [];
      if (weather.isCalm) return [weather.oneWayMs];
      const [soonMs, lateMs] = [pick(10), pick(LATE_MS_MAX)];
      return oneOf(pick, [[0], [0], [soonMs], [soonMs], [lateMs], [0, lateMs], []]);
    },
  };
  return weather;
}
