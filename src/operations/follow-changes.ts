/**
 * Notifies a program of keys that change anywhere in the cluster, so that it can keep values outside of the cache.
 *
 * Each node reports which keys have changed among those that it holds (`change-log.ts`). The rule is: of every change a follower hears
 * soon, or else that everything may have changed. That it hears
 * - when a node has been silent for `SILENCE_MS`, and again every `EVERYTHING_MS` for as long as that lasts; but once only when the
 *   node is known to be down, since then it answers no reads either;
 * - when a node does not know any more what it has reported, since it is another incarnation or has reported too much since;
 * - when the replicas of keys change.
 *
 * So whoever gives up what has changed, and everything when everything may have, keeps no value for ever that was replaced: who
 * answered the read that it came from will hold what replaces it, and report that, or will be silent.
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

/** A key at one of the nodes that hold it. Each of them reports the same change. */
export interface KeyChange {
  readonly key: string;
  /** Undefined for a key that is in none. */
  readonly namespace: string | undefined;
  /** As reads name it. A write that had to be repeated may be reported under an earlier version as well. */
  readonly version: string;
  /** The id of the operation that wrote it. Under `async-primary` its number is 0 if another node passed the write on. */
  readonly operation: string;
  /** False when the value was deleted, or evicted there. */
  readonly hasValue: boolean;
}

/** Null: everything may have changed. */
export type ChangeListener = (change: KeyChange | null) => void;

/** Resolves when every node has begun to report, or is known to be silent; with a way to end it. */
export type FollowChanges = (listener: ChangeListener) => Promise<() => void>;

const TOPIC = "cache.changes";
const SILENCE_MS = 3000;
const EVERYTHING_MS = 10_000;
const RETRY_MS = 500;
/** What changes within that time is reported together. */
const TOGETHER_MS = 2;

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
    /** What is still to come when it has ended is dropped. */
    const hear: ChangeListener = (change) => {
      try {
        if (followers.has(move)) listener(change);
      } catch {
        // A listener that fails must hear of the next change, and must not keep the cache from working.
      }
    };
    /** Until then it has nothing that could have changed. */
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
          else if (hasBegun) hear(null);
          if (changes === null || changes.length > 0) pauseMs = TOGETHER_MS;
        } catch (error) {
          if (error instanceof StoppedError) return;
          const { monoMs } = clock.now();
          const isDown = incarnations.isDown(node);
          if (!(isDown && wasDown) && monoMs - reportedMs >= EVERYTHING_MS) {
            reportedMs = monoMs;
            wasDown = isDown;
            if (hasBegun) hear(null);
          }
          pauseMs = RETRY_MS;
        }
        onBegun();
        // A task of its own, since this one never ends, and would keep what each pause leaves to be cleaned up.
        // A process stays until it has heard of what has just changed, but not for a node that may answer again.
        const waiting = pauseMs === TOGETHER_MS ? parts.clock : clock;
        if (pauseMs > 0) await operations.task((context) => pause(waiting, context, pauseMs), null);
      }
      followed.delete(node);
    }

    function emit([full, version, operation, hasValue]: RecordChange): void {
      if (isLockKey(full)) return;
      const named = namedKeyOf(full);
      // Whatever has a tag, or is in a namespace, was deleted at once.
      if (named === null) hear(null);
      else hear({ key: named.key, namespace: named.namespace, version, operation, hasValue });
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
      hear(null);
      begin();
    }

    followers.add(move);
    begin();
    await Promise.all(followed.values());
    hasBegun = true;
    return () => void followers.delete(move);
  };
}
