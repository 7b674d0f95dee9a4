import type { CacheRecord } from "../../src/base/record.ts";
import { type Job, Leader } from "../../src/policies/multi-paxos/leader.ts";
import { plantInMultiPaxos } from "./plant.ts";

/** A leader serves an uncommitted record of an earlier term without committing it in its own term. */
export const figure8 = plantInMultiPaxos({
  Leader: class extends Leader {
    protected override settle(
      job: Job,
      record: CacheRecord | null,
      done: (settled: CacheRecord | null) => void,
    ): void {
      const { log, group } = this;
      if (record === null || log.owns(record) || group.commits.has(record.version.counter))
        super.settle(job, record, done);
      else log.confirm(() => done(record));
    }
  },
});
