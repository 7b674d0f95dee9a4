import type { CacheRecord } from "../../src/base/record.ts";
import { Log } from "../../src/policies/multi-paxos/log.ts";
import { plantInMultiPaxos } from "./plant.ts";

/** A leader counts itself towards the quorum before the append is on its disk. */
export const leaderCountsBeforeDisk = plantInMultiPaxos({
  Log: class extends Log {
    protected override persist(records: readonly CacheRecord[], done: () => void): void {
      super.persist(records, () => {});
      done();
    }
  },
});
