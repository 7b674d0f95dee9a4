import { type Clock, ms } from "@phyxius/clock";
import type { Cache } from "../node/cache.ts";
import { ConflictingChangeError, messageOf, StoppedError } from "../base/errors.ts";
import type { MemberChange } from "../base/configuration.ts";
import { majorityOf } from "../replication/membership/placement.ts";
import type { Neighbours } from "./neighbours.ts";
import type { NodeIncarnation, Terms } from "./notice.ts";
import type { Problem } from "./problems.ts";

/** A change of members has so long, and is asked for again then. */
const CHANGE_MS = 10_000;
/** After a change that failed, up to so long, by chance: of several who want one, somebody should get ahead. */
const PAUSE_MS = 500;

export interface MemberChangesOptions {
  readonly clock: Clock;
  readonly random: () => number;
  readonly self: NodeIncarnation;
  readonly terms: Terms;
  readonly cache: Cache;
  readonly neighbours: Neighbours;
  readonly onProblem: (problem: Problem) => void;
}

export interface MemberChanges {
  /** Makes the change if it can be made now, and no other one of this node is under way. Ask again until it is made. */
  begin(wanted: MemberChange): void;
  /** Resolves when no change that was begun is under way. */
  settled(): Promise<void>;
  /** Makes the change, however often it takes, until somebody has had enough. */
  insist(wanted: MemberChange, isWanted: () => boolean): Promise<void>;
}

export function createMemberChanges(options: MemberChangesOptions): MemberChanges {
  const { clock, random, self, terms, cache, neighbours, onProblem } = options;
  let isChanging = false;
  let last: Promise<void> = Promise.resolve();
  let notBeforeMs = 0;

  /**
   * Whether a change can be completed: it needs most replicas of each key, with their memories. One that was begun without them
   * would hold up the cluster. So would a newcomer that does not know yet whether it has been a member before: as one, it would
   * need all others to find out, and one of them may be gone for good.
   */
  function isPossible(): boolean {
    const linked = neighbours.linked();
    const { members } = cache.members();
    const { isDone } = cache.getStateSnapshot().catchUp;
    if (!isDone && !members.some(({ id }) => id === self.name)) return false;
    const absent = members.filter(({ id }) => {
      if (id === self.name) return !isDone;
      return linked.get(id)?.notice?.hasCaughtUp !== true;
    });
    return absent.length <= terms.replication - majorityOf(terms.replication);
  }

  /** @returns whether it was made */
  async function attempt(wanted: MemberChange): Promise<boolean> {
    if (!isPossible()) return false;
    try {
      await cache.changeMembers(wanted, { deadlineMs: CHANGE_MS });
      return true;
    } catch (error) {
      // Somebody else was faster, or nobody waits for it any more.
      const isUsual = error instanceof ConflictingChangeError || error instanceof StoppedError;
      if (!isUsual) onProblem({ code: "members", address: null, message: messageOf(error) });
      return false;
    }
  }

  return {
    begin(wanted) {
      if (isChanging || clock.now().monoMs < notBeforeMs || !isPossible()) return;
      isChanging = true;
      last = attempt(wanted).then(() => {
        isChanging = false;
        notBeforeMs = clock.now().monoMs + random() * PAUSE_MS;
      });
    },
    settled: () => last,
    async insist(wanted, isWanted) {
      while (isWanted() && !(await attempt(wanted))) {
        await clock.sleep(ms(1 + Math.floor(random() * PAUSE_MS)));
      }
    },
  };
}
