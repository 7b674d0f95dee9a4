import { sizeOf } from "../../base/hooks.ts";
import type { CacheRecord } from "../../base/record.ts";
import type { BackgroundKit } from "./background.ts";
import type { ShortSteps } from "./short-steps.ts";
import { recordsOf } from "../../base/state.ts";
import { HASH_MAX } from "../../base/records/record-map.ts";
import type { Selection } from "../../base/records/trie.ts";

/** The clock is read once per this many records, because reading it costs as much as checking several. */
const TIME_EVERY = 32;

/** Scans the expired and deleted records in short steps, to find those that are due for collection. */
export interface DueRecords {
  /**
   * The due records in the order in which they were found. The consumer removes those that it has handled.
   */
  found: readonly CacheRecord[];
  /** Starts another scan, unless one is in progress or the rest period after the last one has not ended. */
  begin(): void;
  /** Scans the next records. Returns false if the scan has ended, or must wait for `found` to be consumed. */
  goOn(): boolean;
  isUnderWay(): boolean;
  giveUp(): void;
}

export function createDueRecords(
  { ttl, state, hooks }: Pick<BackgroundKit, "ttl" | "state" | "hooks">,
  steps: ShortSteps,
  isDue: (record: CacheRecord, nowMs: number) => boolean,
  candidates: (nowMs: number) => Partial<Selection> = () => ({}),
): DueRecords {
  /**
   * The limit on records checked in one step. The scan also pauses when this many due records are waiting.
   */
  const lookedAtMax = sizeOf(hooks, "recordsPerLook");
  /** The key hash at which the scan continues, or null between scans. */
  let cursor: number | null = null;

  /** Checks the next records. Returns false when the scan has reached the end. */
  function look(): boolean {
    const nowMs = ttl.nowMs();
    const { to = HASH_MAX, valueEndMs = Infinity, tombstoneEndMs = Infinity } = candidates(nowMs);
    const found: CacheRecord[] = [];
    for (let left = lookedAtMax; cursor !== null && left > 0; left -= TIME_EVERY) {
      const selection = { from: cursor, to, valueEndMs, tombstoneEndMs };
      const page = recordsOf(state).page(selection, Math.min(left, TIME_EVERY));
      for (const record of page.records) if (isDue(record, nowMs)) found.push(record);
      cursor = page.next;
      if (cursor !== null && steps.isLong()) break;
    }
    if (found.length > 0) due.found = due.found.length === 0 ? found : [...due.found, ...found];
    return cursor !== null;
  }

  const due: DueRecords = {
    found: [],
    begin() {
      if (cursor === null && steps.mayBegin()) cursor = 0;
    },
    goOn() {
      if (cursor === null || due.found.length >= lookedAtMax) return false;
      if (look()) return true;
      steps.rest();
      return false;
    },
    isUnderWay: () => cursor !== null,
    giveUp() {
      due.found = [];
      cursor = null;
    },
  };
  return due;
}
