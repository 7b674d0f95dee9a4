import { sizeOf } from "../../base/hooks.ts";
import type { CacheRecord } from "../../base/record.ts";
import type { BackgroundKit } from "./background.ts";
import type { ShortSteps } from "./short-steps.ts";
import { recordsOf } from "../../base/state.ts";
import { HASH_MAX } from "../../base/records/record-map.ts";
import type { Selection } from "../../base/records/trie.ts";

/** Asking for the time costs as much as looking at some. */
const TIME_EVERY = 32;

/** Finds the records that are due, a few at a time, in rounds through those that have ended. */
export interface DueRecords {
  /** In the order in which they were found. Whoever takes some leaves the rest. */
  found: readonly CacheRecord[];
  /** Begins another round, unless one is under way or the last one was too short a while ago. */
  begin(): void;
  /** Goes on with the round. True while it is not over, and waits for nobody. */
  goOn(): boolean;
  /** Whether the round has records left to look at. */
  isUnderWay(): boolean;
  giveUp(): void;
}

export function createDueRecords(
  { ttl, state, hooks }: Pick<BackgroundKit, "ttl" | "state" | "hooks">,
  steps: ShortSteps,
  isDue: (record: CacheRecord, nowMs: number) => boolean,
  candidates: (nowMs: number) => Partial<Selection> = () => ({}),
): DueRecords {
  /** How many records one step looks at, at most, and how many may be due before it waits. */
  const lookedAtMax = sizeOf(hooks, "recordsPerLook");
  /** The hash at which the round goes on; null between rounds. */
  let cursor: number | null = null;

  /** False when there are no more. */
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
