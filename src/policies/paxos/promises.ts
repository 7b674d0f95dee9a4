/**
 * An acceptor's promises not to vote below a ballot. Ballots are versions, and a record's version is the
 * ballot it was accepted in.
 *
 * Most promises are implicit and need no memory:
 *
 * - Holding a record rules out every ballot below the next ballot of the same proposer. That proposer may
 *   therefore skip the prepare phase until another one comes.
 * - For a key without a record, ballots up to `Store.forgotten` are ruled out, since a later record may have
 *   been dropped. If a record is held, nothing newer was dropped: replicas drop a record together, once none
 *   has an older one.
 * - Ballots up to `Store.promisedUpTo` are ruled out for all keys. That number absorbs the promises of
 *   earlier incarnations, and those dropped on overflow or a membership change. Below it, only the
 *   write-ahead log can tell a vote from a copy. A logged vote is safe to count, because every later promise
 *   has reported that record.
 *
 * Only ballots that were prepared and have no record yet are stored explicitly.
 *
 * A copy is not a vote. Records from repair are stored despite any promise, since reporting them is harmless.
 * But the promised ballot may have been prepared without that record and may still win, so each promise
 * remembers the vote at the time it was made.
 */
import { keyText } from "../../base/key-names.ts";
import { SIZES } from "../../base/sizes.ts";
import type { CacheRecord } from "../../base/record.ts";
import type { Store } from "../../storage/store/store.ts";
import type { PolicyKit } from "../../replication/policy-kit.ts";
import { compareMaybeVersions, compareVersions, formatVersion, type Version } from "../../base/version.ts";

export interface Promises {
  /**
   * Returns null if the ballot may be voted for, and otherwise the counter that a ballot must exceed.
   * @param held the key's stored record, if the caller already has it
   */
  obstacle(key: string, ballot: Version, held?: CacheRecord): number | null;
  /** Promises to vote for nothing below the ballot. The caller must have checked `obstacle` first. */
  make(key: string, ballot: Version): void;
  hasVotedFor(record: CacheRecord): boolean;
  noteVote(record: CacheRecord): void;
  /** Returns a counter that the key's next ballot must exceed, as far as this replica knows. */
  readonly lowest: (key: string) => number;
  /**
   * For a key without a record, returns the counter up to which records may have been dropped and ballots are
   * rejected.
   */
  forgotten(key: string): number;
  /**
   * Returns the highest promised ballot counter, ignoring promises that a stored record's version already
   * covers. See `PolicyNode.promised`.
   */
  readonly highest: () => number;
  /**
   * Replaces all per-key promises by the store-wide bound `Store.promisedUpTo`. This invalidates the ballots
   * that were prepared before a membership change.
   */
  dropAll(): void;
}

interface Promised {
  readonly ballot: Version;
  readonly voted: Version | null;
}

export function nextBallot({ counter, node, incarnation }: Version): Version {
  return { counter: counter + 1, node, incarnation };
}

export function createPromises(
  store: Pick<Store, "get" | "forgotten" | "promisedUpTo" | "notePromised">,
  promisesMax: number = SIZES.promisedKeys,
  votes: PolicyKit["votes"] = null,
  failStop?: PolicyKit["failStop"],
): Promises {
  const promises = new Map<string, Promised>();

  /**
   * Discards the oldest `count` per-key promises, and raises the store-wide bound `Store.promisedUpTo` so
   * that it still covers them.
   */
  function drop(count = promises.size): void {
    let left = count;
    let counter = 0;
    for (const [key, { ballot }] of promises) {
      if (left-- === 0) break;
      counter = Math.max(counter, ballot.counter);
      promises.delete(key);
    }
    store.notePromised(counter);
  }

  /** Returns the counter up to which ballots are rejected for a key that has no explicit promise. */
  function bound(held: CacheRecord | undefined): number {
    const promisedUpTo = store.promisedUpTo();
    return held === undefined ? Math.max(promisedUpTo, store.forgotten()) : promisedUpTo;
  }

  function hasVotedFor(record: CacheRecord): boolean {
    const { key, version } = record;
    const promised = promises.get(key);
    if (promised === undefined) {
      return version.counter > store.promisedUpTo() || votes?.has(record) === true;
    }
    return (
      compareVersions(version, promised.ballot) >= 0 || compareMaybeVersions(version, promised.voted) === 0
    );
  }

  return {
    obstacle(key, ballot, held = store.get(key)) {
      if (held !== undefined && compareVersions(ballot, nextBallot(held.version)) < 0) {
        return held.version.counter + 1;
      }
      const promised = promises.get(key);
      if (promised !== undefined) {
        return compareVersions(ballot, promised.ballot) < 0 ? promised.ballot.counter : null;
      }
      const lowest = bound(held);
      return ballot.counter <= lowest ? lowest : null;
    },
    make(key, ballot) {
      const held = store.get(key);
      const isHighest =
        compareMaybeVersions(held?.version ?? null, ballot) < 0 &&
        compareMaybeVersions(promises.get(key)?.ballot ?? null, ballot) <= 0;
      failStop?.holds(
        isHighest,
        () => `the ballot ${formatVersion(ballot)} of ${keyText(key)} was promised after a higher one`,
      );
      const voted = held !== undefined && hasVotedFor(held) ? held.version : null;
      promises.delete(key);
      if (promises.size >= promisesMax) drop(Math.ceil(promisesMax / 2));
      promises.set(key, { ballot, voted });
    },
    hasVotedFor,
    noteVote(record) {
      const { key, version } = record;
      votes?.add(record);
      const promised = promises.get(key);
      if (promised !== undefined && compareVersions(version, promised.ballot) >= 0) promises.delete(key);
    },
    lowest(key) {
      const held = store.get(key);
      const heldCounter = held === undefined ? 0 : held.version.counter + 1;
      return Math.max(heldCounter, promises.get(key)?.ballot.counter ?? bound(held));
    },
    forgotten(key) {
      const promised = promises.get(key);
      const forgotten = store.forgotten();
      return promised === undefined ? forgotten : Math.min(forgotten, promised.ballot.counter - 1);
    },
    highest() {
      let highest = 0;
      for (const [key, { ballot }] of promises) {
        // A promise at or below the stored record's version is implied by that record.
        const held = store.get(key)?.version ?? null;
        if (compareMaybeVersions(held, ballot) < 0) highest = Math.max(highest, ballot.counter);
      }
      return highest;
    },
    dropAll: () => drop(),
  };
}
