/**
 * A log of the keys that have changed on this node, for followers anywhere in the cluster (see `follow-changes.ts`).
 *
 * Changes are numbered, and a follower sends its position with each request. So the log keeps no state for followers, and can
 * tell one that it has missed changes. Nothing is recorded while there is no follower.
 */
import { type Clock, inBackground, type TimerHandle } from "@phyxius/clock";
import { type Hooks, sizeOf } from "../../base/hooks.ts";
import { type CacheRecord, operationId } from "../../base/record.ts";
import { compareVersions, formatVersion } from "../../base/version.ts";
import { authorOf, lastChange } from "../../base/record-changes.ts";
import { after } from "../../base/timers.ts";
import type { Json } from "../../base/messages.ts";

/** The stored key, its current version, the id of the operation that wrote it, and whether it has a value. */
export type RecordChange = readonly [key: string, version: string, operation: string, hasValue: boolean];

export interface ChangeLog {
  /** Whether a follower has recently requested changes. */
  readonly isFollowed: boolean;
  /** Records that a key's record was added, replaced or removed. */
  note(before: CacheRecord | undefined, now: CacheRecord | undefined): void;
  /** Records that any key may have changed, so that all followers resynchronize. */
  noteAll(): void;
  /** Resolves with the changes after the follower's position, as soon as there are any. */
  readonly answer: (position: Json) => Promise<Json>;
  readonly stop: () => void;
}

/** The limit on key characters in each of the log's two segments. */
const CHARACTERS_MAX = 4_000_000;
/** A response may hold this many key characters, however low the value size limit is. */
const ANSWERED_CHARACTERS_MIN = 8192;
/** An empty response is sent after this time, because a follower takes silence for a failure. */
const HOLD_MS = 1000;
/** Followers poll continuously, so after this long without a request the log stops recording. */
const SILENCE_MS_MAX = 30_000;

/** @param incarnationNumber this node's incarnation */
export function createChangeLog(
  clock: Clock,
  incarnationNumber: number,
  valueBytesMax: number,
  hooks: Pick<Hooks, "sizes" | "holds"> = {},
): ChangeLog {
  /** The limit on changes in each of the log's two segments. */
  const changesMax = sizeOf(hooks, "changesTold");
  /** The limit on changes in one response. */
  const answeredMax = sizeOf(hooks, "changesPerAnswer");
  const answeredCharactersMax = Math.min(
    CHARACTERS_MAX,
    Math.max(ANSWERED_CHARACTERS_MIN, valueBytesMax / 8),
  );
  let askedMs = 0;
  let older: RecordChange[] = [];
  let newer: RecordChange[] = [];
  let characters = 0;
  /** The position of the oldest change that is kept. */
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
    // Skip one position, so that a returning follower notices the gap.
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
      // Nothing visible has changed: the same write was stored again, or a record without a value was dropped.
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
