/**
 * Which keys have changed at this node, for programs anywhere in the cluster that follow them (see `follow-changes.ts`).
 *
 * Changes are numbered, and whoever follows says how many it has heard of. So nothing has to be known of followers, and whoever
 * has missed something is told so. Nothing is kept while nobody asks.
 */
import { type Clock, inBackground, type TimerHandle } from "@phyxius/clock";
import { type Hooks, sizeOf } from "../../base/hooks.ts";
import { type CacheRecord, operationId } from "../../base/record.ts";
import { compareVersions, formatVersion } from "../../base/version.ts";
import { authorOf, lastChange } from "../../base/record-changes.ts";
import { after } from "../../base/timers.ts";
import type { Json } from "../../base/messages.ts";

/** The key as the cache has it, the version that is there now, the operation that wrote it, and whether there is a value. */
export type RecordChange = readonly [key: string, version: string, operation: string, hasValue: boolean];

export interface ChangeLog {
  /** Whether anybody wants to hear of changes. */
  readonly isFollowed: boolean;
  /** What is held of a key is another record now, or none. */
  note(before: CacheRecord | undefined, now: CacheRecord | undefined): void;
  /** Every key may have changed. */
  noteAll(): void;
  /** Answers a follower with what came after the position that it was given last, as soon as there is something. */
  readonly answer: (position: Json) => Promise<Json>;
  readonly stop: () => void;
}

/** Twice as many characters of keys are kept at most. */
const CHARACTERS_MAX = 4_000_000;
/** An answer has room for so many, however small values must be. */
const ANSWERED_CHARACTERS_MIN = 8192;
/** An answer comes after that time even if there is nothing to report, since silence means something else. */
const HOLD_MS = 1000;
/** Followers ask all the time. */
const SILENCE_MS_MAX = 30_000;

/** @param incarnationNumber of this node */
export function createChangeLog(
  clock: Clock,
  incarnationNumber: number,
  valueBytesMax: number,
  hooks: Pick<Hooks, "sizes" | "holds"> = {},
): ChangeLog {
  /** Twice as many are kept at most. */
  const changesMax = sizeOf(hooks, "changesTold");
  /** So many go into one answer. */
  const answeredMax = sizeOf(hooks, "changesPerAnswer");
  const answeredCharactersMax = Math.min(
    CHARACTERS_MAX,
    Math.max(ANSWERED_CHARACTERS_MIN, valueBytesMax / 8),
  );
  let askedMs = 0;
  let older: RecordChange[] = [];
  let newer: RecordChange[] = [];
  let characters = 0;
  /** The number of the oldest that is kept. */
  let first = 1;
  const waiting = new Map<() => void, TimerHandle>();
  hooks.holds?.("followers that wait for changes", () => waiting.size);

  const next = (): number => first + older.length + newer.length;

  function wake(): void {
    for (const [resolve, timer] of waiting) {
      timer.cancel();
      resolve();
    }
    waiting.clear();
  }

  function makeRoom(): void {
    first += older.length;
    older = newer;
    newer = [];
    characters = 0;
    if (clock.now().monoMs - askedMs < SILENCE_MS_MAX) return;
    log.isFollowed = false;
    // One number is left out, so nobody takes what comes later for the continuation.
    first = next() + 1;
    older = [];
  }

  function changesFrom(position: number): readonly RecordChange[] {
    const found: RecordChange[] = [];
    let left = answeredCharactersMax;
    for (let at = position - first; at < older.length + newer.length && found.length < answeredMax; at++) {
      const change = (older[at] ?? newer[at - older.length]) as RecordChange;
      left -= change[0].length;
      if (left < 0 && found.length > 0) break;
      found.push(change);
    }
    return found;
  }

  const log: ChangeLog & { isFollowed: boolean } = {
    isFollowed: false,
    note(before, now) {
      const record = now ?? before;
      if (record === undefined) return;
      const change = lastChange(record);
      const hasValue = (now?.value ?? null) !== null;
      const hadValue = (before?.value ?? null) !== null;
      // It was confirmed once more, or is given up without having been anything.
      if (before !== undefined && hasValue === hadValue && compareVersions(lastChange(before), change) === 0)
        return;
      const { node, incarnation } = authorOf(record);
      newer.push([
        record.key,
        formatVersion(change),
        operationId(node, incarnation, record.operation),
        hasValue,
      ]);
      characters += record.key.length;
      if (newer.length >= changesMax || characters >= CHARACTERS_MAX) makeRoom();
      wake();
    },
    noteAll() {
      first = next() + 1;
      [older, newer, characters] = [[], [], 0];
      wake();
    },
    async answer(position) {
      askedMs = clock.now().monoMs;
      log.isFollowed = true;
      const [knownIncarnation, from] = Array.isArray(position) ? position : [];
      if (
        knownIncarnation !== incarnationNumber ||
        typeof from !== "number" ||
        from < first ||
        from > next()
      ) {
        return [incarnationNumber, next(), null];
      }
      if (from === next()) {
        await new Promise<void>((resolve) => {
          waiting.set(resolve, after(inBackground(clock), HOLD_MS, wake));
        });
      }
      if (from < first) return [incarnationNumber, next(), null];
      const changes = changesFrom(from);
      return [incarnationNumber, from + changes.length, changes];
    },
    stop: wake,
  };
  return log;
}
