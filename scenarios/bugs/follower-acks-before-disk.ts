import type { CacheRecord } from "../../src/base/record.ts";
import { Replica } from "../../src/policies/multi-paxos/replica.ts";
import { plantInMultiPaxos } from "./plant.ts";

/** A follower acknowledges an append before it is on its disk. */
export const followerAcksBeforeDisk = plantInMultiPaxos({
  Replica: class extends Replica {
    protected override persistRecords(
      records: readonly CacheRecord[],
      done: (storedAll: boolean) => void,
    ): void {
      super.persistRecords(records, () => {});
      done(true);
    }
  },
});
