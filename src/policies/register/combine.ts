/**
 * Combines several changes of one key into one. Each is computed from the result of the one before it, and
 * only the last value is stored.
 */
import type { StoreFullError } from "../../base/errors.ts";
import type { CacheRecord } from "../../base/record.ts";
import { bytesOf, isDeletion } from "../../base/records/record-bytes.ts";
import type { Version } from "../../base/version.ts";
import type { Operation } from "../../replication/operation.ts";
import type { Change, Decide } from "./changes.ts";

export interface QueuedChange {
  readonly operation: Operation;
  readonly decide: Decide<unknown>;
  /** True for a `set` or `delete`, which does not read the current value. */
  readonly isBlind: boolean;
  /** True once the caller has its outcome. The change is then skipped. */
  isOver: boolean;
  /** Set if the replicas had no room for a value of this size while the change waited. */
  tooLarge: { readonly bytes: number; readonly error: StoreFullError } | null;
}

/** What one change does within a combination. */
export interface Step<Queued> {
  readonly queued: Queued;
  /** Null if the change fails with `error`, and has no effect. */
  readonly change: Change<unknown> | null;
  readonly error?: unknown;
}

/**
 * One round takes at most this many changes, which read at most this much text, so that it does not block.
 */
const ROUND = { changesMax: 4096, charactersMax: 4_194_304 };

/** How many changes fit into a round, if each reads a value of this length. */
export function changesPerRound(characters: number): number {
  return Math.min(ROUND.changesMax, Math.ceil(ROUND.charactersMax / (characters + 1)));
}

export function writes({ change }: Step<unknown>): boolean {
  return change !== null && change.next !== null;
}

/**
 * Applies the first changes of the queue to `held`. The result has the steps whose outcome is certain once
 * the combined change is decided.
 *
 * @param earlyCount how many changes were waiting before `held` was requested. If nothing is written, nothing
 * confirms that `held` is still current, and a later change could miss a write that ended before it began.
 */
export function combine<Queued extends QueuedChange>(
  queue: readonly Queued[],
  earlyCount: number,
  held: CacheRecord | null,
  version: Version,
): Change<Step<Queued>[]> {
  const steps: Step<Queued>[] = [];
  let record = held;
  let [keepsEnd, isTouch] = [true, true];
  let [writtenCount, earlyStepCount, characters] = [0, 0, 0];
  for (let place = 0; place < queue.length; place++) {
    if (steps.length === ROUND.changesMax || characters >= ROUND.charactersMax) break;
    const queued = queue[place] as Queued;
    if (queued.isOver) continue;
    if (!queued.isBlind) characters += record?.value?.length ?? 0;
    const { key, number } = queued.operation;
    // A value that is never stored needs a version that no stored value has, or a compare-and-set that
    // expects it could succeed later. No node has an empty name.
    const passing = { ...version, revision: { number, node: "", incarnation: 1 } };
    const step = stepOf(queued, record, passing);
    steps.push(step);
    if (place < earlyCount) earlyStepCount = steps.length;
    if (!step.change?.next) continue;
    const { value, expireAtMs } = step.change.next;
    record = { key, version: passing, value, expireAtMs, operation: number };
    keepsEnd &&= step.change.keepsEnd === true;
    isTouch &&= step.change.isTouch === true;
    writtenCount = steps.length;
  }
  if (record === null || writtenCount === 0) return { next: null, result: steps.slice(0, earlyStepCount) };
  // The changes after the last write wait for the next round, because they must see its real version.
  steps.length = writtenCount;
  const { value, expireAtMs, operation } = record;
  return { next: { value, expireAtMs, operation }, keepsEnd, isTouch, result: steps };
}

function stepOf<Queued extends QueuedChange>(
  queued: Queued,
  held: CacheRecord | null,
  version: Version,
): Step<Queued> {
  const { tooLarge } = queued;
  try {
    queued.operation.beforeChange?.(held);
    const step = { queued, change: queued.decide(held, version) };
    const isTooLarge = tooLarge !== null && bytesWritten(step) >= tooLarge.bytes;
    return isTooLarge ? { queued, change: null, error: tooLarge.error } : step;
  } catch (error) {
    return { queued, change: null, error };
  }
}

/** The capacity that a step's value needs: 0 for a deletion, and -1 if it writes nothing. */
export function bytesWritten({ queued, change }: Step<QueuedChange>): number {
  if (!change?.next) return -1;
  const content = { key: queued.operation.key, value: change.next.value };
  return isDeletion(content) ? 0 : bytesOf(content);
}
