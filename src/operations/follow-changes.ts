/**
 * Notifies a program of key changes anywhere in the cluster, so that it can keep its own copies of values.
 *
 * Each node reports changes of the keys that it holds (`change-log.ts`). For every change, a listener soon
 * receives either that change or null, which means that any key may have changed. It receives null:
 * - when a node has not responded for `SILENCE_MS`, and then every `EVERYTHING_MS` until it does (only once
 *   if the node is known to be down, since it then serves no reads either);
 * - when a node has lost the listener's position in its change log, because it restarted or the log
 *   overflowed;
 * - when the replicas of keys change.
 *
 * So a program that invalidates changed keys, and everything on null, never keeps a replaced value for ever.
 * The replica that served the value will either store and report the replacement, or stop responding.
 */
import { type Clock, inBackground } from "@phyxius/clock";
import { StoppedError } from "../base/errors.ts";
import { nodesOf } from "../base/configuration.ts";
import type { Incarnations } from "../replication/membership/incarnations.ts";
import type { Membership } from "../replication/membership/membership.ts";
import { isLockKey } from "../base/lock-record.ts";
import { namedKeyOf } from "../base/key-names.ts";
import type { Operations } from "./operations.ts";
import type { Questions } from "./questions.ts";
import { pause } from "../base/timers.ts";
import type { Json } from "../base/messages.ts";
import type { ChangeLog, RecordChange } from "../replication/near/change-log.ts";

/** A change of a key, as reported by one replica. Each replica of the key reports the same change. */
export interface KeyChange {
  readonly key: string;
  /** The key's namespace, or undefined if it has none. */
  readonly namespace: string | undefined;
  /**
   * The new version, in the format that reads return. A retried write may also be reported with an earlier
   * version.
   */
  readonly version: string;
  /**
   * The id of the writing operation. Under `async-primary`, its number is 0 if another node forwarded the
   * write.
   */
  readonly operation: string;
  /** False if the value was deleted, or the reporting replica evicted it. */
  readonly hasValue: boolean;
}

/** Receives each change, or null if any key may have changed. */
export type ChangeListener = (change: KeyChange | null) => void;

/**
 * Subscribes to changes. Resolves with an unsubscribe function once every node has started to report or has
 * timed out.
 */
export type FollowChanges = (listener: ChangeListener) => Promise<() => void>;

const TOPIC = "cache.changes";
const SILENCE_MS = 3000;
const EVERYTHING_MS = 10_000;
const RETRY_MS = 500;
/** The pause between two polls of a node. Changes within it are reported in one batch. */
const POLL_PAUSE_MS = 2;

export interface FollowingParts {
  readonly clock: Clock;
  readonly membership: Membership;
  readonly incarnations: Pick<Incarnations, "isDown">;
  readonly questions: Pick<Questions, "askAside" | "onAsk">;
  readonly operations: Pick<Operations, "task">;
  readonly log: ChangeLog;
}

export function createFollowing(parts: FollowingParts): FollowChanges {
  const { membership, incarnations, questions, operations, log } = parts;
  const clock = inBackground(parts.clock);
  const followers = new Set<() => void>();
  questions.onAsk(TOPIC, log.answer);
  membership.onMove(() => {
    for (const move of followers) move();
  });

  return async (listener) => {
    const notify: ChangeListener = (change) => {
      try {
        if (followers.has(move)) listener(change);
      } catch {
        // A listener that throws must still receive later changes, and must not disturb the cache.
      }
    };
    /** False until the subscription is established. Before that, the listener has no copies to invalidate. */
    let hasBegun = false;
    const followed = new Map<string, Promise<void>>();
    const isFollowed = (node: string): boolean =>
      followers.has(move) && nodesOf(membership.configuration).includes(node);

    async function follow(node: string, onBegun: () => void): Promise<void> {
      let position: Json = null;
      let reportedMs = Number.NEGATIVE_INFINITY;
      let wasDown = false;
      while (isFollowed(node)) {
        let pauseMs = 0;
        try {
          const answer = await questions.askAside(node, TOPIC, position, { deadlineMs: SILENCE_MS });
          if (!isFollowed(node)) break;
          const [incarnation = null, next = null, changes = null] = Array.isArray(answer) ? answer : [];
          position = [incarnation, next];
          reportedMs = Number.NEGATIVE_INFINITY;
          wasDown = false;
          if (Array.isArray(changes)) for (const change of changes) emit(change as RecordChange);
          else if (hasBegun) notify(null);
          if (changes === null || changes.length > 0) pauseMs = POLL_PAUSE_MS;
        } catch (error) {
          if (error instanceof StoppedError) return;
          const { monoMs } = clock.now();
          const isDown = incarnations.isDown(node);
          if (!(isDown && wasDown) && monoMs - reportedMs >= EVERYTHING_MS) {
            reportedMs = monoMs;
            wasDown = isDown;
            if (hasBegun) notify(null);
          }
          pauseMs = RETRY_MS;
        }
        onBegun();
        // Each pause runs as its own task, because this endless task would accumulate cleanup callbacks. The
        // short pause after a change keeps the process alive, but the pause before retrying an unresponsive
        // node does not.
        const waiting = pauseMs === POLL_PAUSE_MS ? parts.clock : clock;
        if (pauseMs > 0) await operations.task((context) => pause(waiting, context, pauseMs), null);
      }
      followed.delete(node);
    }

    function emit([full, version, operation, hasValue]: RecordChange): void {
      if (isLockKey(full)) return;
      const named = namedKeyOf(full);
      // The changed key is a generation key, so a whole tag or namespace was deleted.
      if (named === null) notify(null);
      else notify({ key: named.key, namespace: named.namespace, version, operation, hasValue });
    }

    function begin(): void {
      for (const node of nodesOf(membership.configuration)) {
        if (followed.has(node)) continue;
        const begun = new Promise<void>((resolve) => {
          operations.task(() => follow(node, resolve), null).then(resolve, () => resolve());
        });
        followed.set(node, begun);
      }
    }

    function move(): void {
      notify(null);
      begin();
    }

    followers.add(move);
    begin();
    await Promise.all(followed.values());
    hasBegun = true;
    return () => void followers.delete(move);
  };
}
