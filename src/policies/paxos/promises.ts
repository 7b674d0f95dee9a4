/**
 * What a replica has promised: not to vote for a ballot below another one. Ballots are versions, and a record's version is the
 * ballot in which it was voted for.
 *
 * Most of it needs no memory of its own:
 *
 * - Who holds a record votes for nothing older, nor for anything between it and the next ballot of the same proposer. So that
 *   one may go on without asking, as long as nobody else has come.
 * - Up to `Store.forgotten` it votes for nothing of which it holds nothing: it may have dropped what came later. Who holds a
 *   record has dropped nothing newer of that key, since replicas drop a record together, when none of them has an older one.
 * - Up to `Store.promisedUpTo` it votes for nothing at all. Promises that are dropped, since there are too many or since
 *   members have changed, or that an earlier incarnation made, go into that one number. Nor does it know whether it has voted for a
 *   record from before, or was given a copy, unless its journal says so: whatever it has promised since, it has reported that record.
 *
 * What is left are ballots that were prepared and have not become a record yet.
 *
 * A copy is no vote. Repair brings records, and they are kept whatever was promised: a replica that reports more than it has
 * voted for does no harm. But the ballot that it has promised may have been prepared without that record, and may still win. So
 * it must not count as a vote, and a promise remembers what was voted for when it was made.
 */
import { keyText } from "../../base/key-names.ts";
import { SIZES } from "../../base/sizes.ts";
import type { CacheRecord } from "../../base/record.ts";
import type { Store } from "../../storage/store/store.ts";
import type { PolicyKit } from "../../replication/policy-kit.ts";
import { compareMaybeVersions, compareVersions, formatVersion, type Version } from "../../base/version.ts";

export interface Promises {
  /**
   * The counter above which a ballot must be to be voted for, if this one must not be; otherwise null.
   * @param held what the store holds of the key, if that is known
   */
  obstacle(key: string, ballot: Version, held?: CacheRecord): number | null;
  /** Votes for nothing below the ballot, which nothing is in the way of. */
  make(key: string, ballot: Version): void;
  hasVotedFor(record: CacheRecord): boolean;
  /** The record is held from now on, with this node's vote. */
  noteVote(record: CacheRecord): void;
  /** A counter that the next ballot for the key must be above, as far as this replica knows. */
  readonly lowest: (key: string) => number;
  /** Of a key that is not held: up to which counter it was forgotten, and nothing is voted for any more. */
  forgotten(key: string): number;
  /** See `PolicyNode.promised`. */
  readonly highest: () => number;
  /** What was prepared with the replicas of before counts no more. */
  dropAll(): void;
}

interface Promised {
  readonly ballot: Version;
  readonly voted: Version | null;
}

/** The next ballot of whoever proposed this one. */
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

  /** The oldest ones; all of them by default. */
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

  /** Up to which counter nothing is voted for, where no single promise says more. */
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
        // The others hold a record that says as much.
        const held = store.get(key)?.version ?? null;
        if (compareMaybeVersions(held, ballot) < 0) highest = Math.max(highest, ballot.counter);
      }
      return highest;
    },
    dropAll: () => drop(),
  };
}
