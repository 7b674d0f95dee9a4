/**
 * The fast path for a single-node cluster. This node alone is a majority, so it reads and changes keys
 * synchronously.
 *
 * The algorithm is the same, but a ballot is prepared and accepted in one step. In any unusual case the fast
 * path does nothing, and the caller falls back to the register. It is off with a write-ahead log, because
 * writes must then wait for the disk.
 */
import type { CacheRecord } from "../../base/record.ts";
import type { Operation } from "../../replication/operation.ts";
import type { PolicyKit } from "../../replication/policy-kit.ts";
import { watchOnlyMember } from "../only-member.ts";
import type { Ballots } from "./ballots.ts";
import type { PaxosParts } from "./parts.ts";
import type { Promises } from "./promises.ts";
import type { Decide } from "../register/changes.ts";

export interface Alone {
  /** Returns the decided record, null if there is none, or undefined if the fast path does not apply. */
  read(key: string): CacheRecord | null | undefined;
  /** Applies the change. Returns undefined, having done nothing, if the fast path does not apply. */
  change<Result>(
    operation: Pick<Operation, "key" | "number">,
    decide: Decide<Result>,
  ): { readonly result: Result } | undefined;
}

export function createAlone(
  kit: PolicyKit,
  ballots: Ballots,
  promises: Promises,
  isFree: (key: string) => boolean,
  { changesWith }: Pick<PaxosParts, "changesWith">,
): Alone {
  const { self, hooks, incarnation, keep, store } = kit;
  const decidesAlone = watchOnlyMember(kit);

  function read(key: string): CacheRecord | null | undefined {
    if (!decidesAlone(key)) return undefined;
    const held = store.get(key);
    if (held === undefined) return null;
    return promises.hasVotedFor(held) ? held : undefined;
  }

  return {
    read,
    change({ key, number }, decide) {
      const held = read(key);
      if (held === undefined || !isFree(key)) return undefined;
      const ballot = { counter: ballots.next(), node: self, incarnation };
      const obstacle = promises.obstacle(key, ballot, held ?? undefined);
      if (obstacle !== null) {
        ballots.note(obstacle);
        return undefined;
      }
      const { next, result } = decide(held, ballot);
      if (next === null) return { result };
      const changes = changesWith(ballot, held);
      const { value, expireAtMs } = next;
      const record: CacheRecord =
        changes === undefined
          ? { key, version: ballot, value, expireAtMs, operation: number }
          : { key, version: ballot, value, expireAtMs, operation: number, changes };
      if (!store.hasRoomFor(record)) return undefined;
      hooks.crashpoint("before-store");
      let isKept = false;
      keep(record, (end) => {
        isKept = end === "kept";
      });
      if (!isKept) return undefined;
      promises.noteVote(record);
      hooks.crashpoint("before-acknowledge");
      return { result };
    },
  };
}
