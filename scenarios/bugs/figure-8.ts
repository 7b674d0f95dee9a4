import type { CacheRecord } from "../../src/base/record.ts";
import type { Job } from "../../src/policies/multi-paxos/commands.ts";
import { Leader } from "../../src/policies/multi-paxos/leader.ts";
import { plantInMultiPaxos } from "./plant.ts";

/** A leader serves an uncommitted record of an earlier term without committing it in its own term. */
export const figure8 = plantInMultiPaxos({
  Leader: class extends Leader {
    override confirmRead(
      job: Job,
      record: CacheRecord | null,
      done: (committed: CacheRecord | null) => void,
    ): void {
      if (record === null || !this.needsRecommit(record)) super.confirmRead(job, record, done);
      else this.log.confirmLeadership(() => done(record));
    }
  },
});
