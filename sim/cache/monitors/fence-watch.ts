/**
 * When monitors accept that a node leaves out a fenced replica: see `docs/decisions/0072-fencing.md`. They count the membership
 * changes since the last contact themselves, so that a wrong fence cannot excuse itself.
 */
import { changesBetween } from "../../../src/base/configuration.ts";
import type { Standing } from "../../../src/base/witness.ts";
import type { PolicyKit } from "../../../src/replication/policy-kit.ts";

/** A replica discards its records after two missed changes, and may have decided one more by itself. */
const MISSED_CHANGES_MIN = 3;

/** Whether enough changes have completed since the epoch of the last contact with a replica. */
export function mayBeSealed(contactEpoch: number, now: Pick<Standing, "epoch" | "isChanging">): boolean {
  const stableIn = (epoch: number) => ({ epoch, members: [], previous: null });
  return !now.isChanging && changesBetween(stableIn(contactEpoch), stableIn(now.epoch)) >= MISSED_CHANGES_MIN;
}

interface FenceWatch {
  /** Any response ends a fence. @param epoch the current one by default */
  responded(replica: string, epoch?: number): void;
  /** Whether the node has fenced the replica, and was entitled to. */
  excuses(replica: string): boolean;
}

export function watchFence({ fence, membership }: Pick<PolicyKit, "fence" | "membership">): FenceWatch {
  if (fence === undefined) return { responded() {}, excuses: () => false };
  const firstEpoch = membership.configuration.epoch;
  const contactEpochs = new Map<string, number>();
  const contactEpochOf = (replica: string): number => contactEpochs.get(replica) ?? firstEpoch;
  return {
    responded(replica, epoch = membership.configuration.epoch) {
      contactEpochs.set(replica, Math.max(epoch, contactEpochOf(replica)));
    },
    excuses(replica) {
      const { epoch, previous } = membership.configuration;
      return (
        fence.excludes(replica) &&
        mayBeSealed(contactEpochOf(replica), { epoch, isChanging: previous !== null })
      );
    },
  };
}
