/**
 * What is past its use is forgotten early when room is short, or many keys that are used once would fill a node for an hour.
 *
 * What has expired, was deleted or evicted is settled at once then, as it is otherwise after half the grace (see
 * `tombstone-collection.ts`).
 * And what is settled is dropped when everything is over that had begun before, which a barrier finds out, and not after
 * another half.
 */
import { sizeOf } from "../../base/hooks.ts";
import type { CacheRecord } from "../../base/record.ts";
import { isGenerationKey } from "../../base/key-names.ts";
import { Barrier } from "./barrier.ts";
import type { BackgroundKit } from "./background.ts";
import type { Settled } from "./settled-records.ts";

/** As a share of the grace: for so long after its end a value may still be served where clocks differ. */
const SPARE = 1 / 256;

/** By then everything is over that had begun before, where everybody is there. A record for another replica may take a few rounds. */
const LONG_MS = 8000;

export interface EarlyEnd {
  /** Whether the record can be given up, for the reason that room is short. */
  isUseless(record: CacheRecord, nowMs: number): boolean;
  /** Whether this node settles it early, being at that place among the replicas. */
  isDue(place: number): boolean;
  /** @param oldest of what is settled */
  goOn(oldest: Settled | undefined): void;
  /** What was settled before may be dropped at once. Monotonic time. */
  settledUntilMs(): number;
  /** It is to go on soon. */
  isWaiting(): boolean;
  giveUp(): void;
}

export function createEarlyEnd(kit: BackgroundKit): EarlyEnd {
  const { clockSkewMs, endsWithOperations, hooks, store, timing } = kit;
  const spareMs = 2 * clockSkewMs + timing.graceMs * SPARE;
  let barrier: Barrier | null = null;
  let settledUntilMs = Number.NEGATIVE_INFINITY;

  hooks.holds?.("barriers that are not passed for long", () =>
    barrier !== null && barrier.beganMs + LONG_MS < kit.clock.now().monoMs ? 1 : 0,
  );

  const shortShare = sizeOf(hooks, "shortPercent") / 100;
  /** Room is short later for the second replica of a key, when half of that share is left, and for the third at a third. */
  const isShort = (place = 0): boolean =>
    endsWithOperations &&
    (Math.min(store.freeShare(), store.freeStubShare()) < shortShare / (place + 1) || store.isHeapShort());

  function giveUp(): void {
    barrier?.end();
    barrier = null;
  }

  return {
    isUseless({ key, value, expireAtMs }, nowMs) {
      if (!isShort()) return false;
      // The version of what is left of a generation matters as long as it would have lasted.
      return value === null ? !isGenerationKey(key) : expireAtMs + spareMs <= nowMs;
    },
    isDue: isShort,
    goOn(oldest) {
      if (barrier === null) {
        if (oldest === undefined || oldest.sinceMs < settledUntilMs) return;
        if (!isShort() && (kit.fence?.seal() ?? null) === null) return;
        barrier = new Barrier(kit);
      }
      if (!barrier.isComplete()) barrier.ask();
      if (!barrier.isComplete()) return;
      hooks.sometimes("forgotten-early");
      settledUntilMs = barrier.beganMs;
      giveUp();
    },
    settledUntilMs: () => settledUntilMs,
    isWaiting: () => barrier !== null,
    giveUp,
  };
}
