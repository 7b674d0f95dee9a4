/**
 * What a node has promised must be on disk before it is sent, or its next incarnation breaks it. Synced one by one, promises would
 * cost as much as records. So the node writes down a counter that lies ahead of what it has promised, and promises freely up
 * to there. Its next incarnation takes all of that for promised (`Store.promisedUpTo`), which costs those who come with a lower counter
 * one more attempt.
 */
import type { RecordLog } from "./record-log.ts";

/** Calls back when a later incarnation of this node will know of a promise up to that counter; never if that cannot be kept. */
export type KeepPromise = (counter: number, done: () => void) => void;

export interface PromiseLog {
  readonly keep: KeepPromise;
  /** What an incarnation must take for promised that begins now; undefined while nothing is. */
  upTo(): number | undefined;
}

/** Counters that follow the clock count 1024 for each millisecond (see `hybrid-clock.ts`): this is a second. */
const AHEAD = 1_024_000;

/** @param promised what the log says already of earlier incarnations */
export function createPromiseLog(log: Pick<RecordLog, "keepLife"> | null, promised = 0): PromiseLog {
  let upTo = promised;
  let keptUpTo = promised;
  return {
    keep(counter, done) {
      if (log === null || counter <= keptUpTo) {
        done();
        return;
      }
      if (counter > upTo) upTo = counter + AHEAD;
      const asked = upTo;
      log.keepLife((end) => {
        if (end !== "kept") return;
        keptUpTo = Math.max(keptUpTo, asked);
        done();
      });
    },
    upTo: () => (upTo === 0 ? undefined : upTo),
  };
}
