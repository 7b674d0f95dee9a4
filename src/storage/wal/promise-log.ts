/**
 * A Paxos promise must be durable before it is sent, or the node could break it after a restart. Syncing each
 * promise would cost as much as syncing records. So the node persists a counter that is ahead of its
 * promises, and promises up to it without further writes. After a restart, it treats the whole range as
 * promised (`Store.promisedUpTo`), which costs proposers with a lower counter one retry.
 */
import type { RecordLog } from "./record-log.ts";

/** Calls back once a promise up to this counter is durable. It never calls back if the write fails. */
export type KeepPromise = (counter: number, done: () => void) => void;

export interface PromiseLog {
  readonly keep: KeepPromise;
  /**
   * The counter to persist, which a restarted node must treat as promised. Undefined if nothing was promised.
   */
  upTo(): number | undefined;
}

/**
 * How far the persisted counter runs ahead: one second, at 1024 counts per millisecond (see
 * `hybrid-clock.ts`).
 */
const COUNTER_HEADROOM = 1_024_000;

export function createPromiseLog(log: Pick<RecordLog, "keepLife"> | null, promised = 0): PromiseLog {
  let upTo = promised;
  let keptUpTo = promised;
  return {
    keep(counter, done) {
      if (log === null || counter <= keptUpTo) {
        done();
        return;
      }
      if (counter > upTo) upTo = counter + COUNTER_HEADROOM;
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
