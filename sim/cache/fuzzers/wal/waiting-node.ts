/** A node whose requests wait for a journal, and a fuzzer decides when and how each write of that journal ends. */
import type { RecordLog, WriteEnd } from "../../../../src/storage/wal/record-log.ts";
import { createWriteAhead, type WriteAhead } from "../../../../src/replication/write-ahead.ts";
import { type CacheRecord, isNewer } from "../../../../src/base/record.ts";
import type { PolicyKit } from "../../../../src/replication/policy-kit.ts";
import type { ReplyMessage, RequestMessage } from "../../../../src/base/messages.ts";
import { must } from "../../workload/api/api-call.ts";
import { textOf } from "./entries.ts";

export interface Write {
  /** Without those whose keys have gone to other owners since. */
  records: readonly CacheRecord[];
  /** The number of the incarnation that it keeps; 0 if it keeps records. */
  readonly incarnation: number;
  readonly done: (end: WriteEnd) => void;
  /** `no-room`: the journal has kept a record for which the memory had no room. */
  end: WriteEnd | "no-room" | null;
}

export class WaitingNode {
  readonly ahead: WriteAhead;
  /** Those that have not ended, the oldest first. */
  readonly writes: Write[] = [];
  /** For each request that it has handled, whether the disk had all that its last answer tells. */
  readonly wasSafe = new Map<RequestMessage, boolean>();
  /** Numbers that rise with all that the node must remember besides records. */
  incarnation = 1;
  keptIncarnation = 1;
  mayVote = true;
  /** Whether its next answer on members binds it to something new. */
  binds = (): boolean => false;

  constructor(kit: PolicyKit) {
    const log: Pick<RecordLog, "write" | "keepLife"> = {
      write: (records, done) => {
        for (const record of records) {
          const before = this.newest(record.key);
          must(before === undefined || isNewer(record, before), `${textOf(record)} was written needlessly`);
        }
        this.writes.push({ records, incarnation: 0, done, end: null });
      },
      keepLife: (done) => {
        if (this.incarnation === this.keptIncarnation) done("kept");
        else this.writes.push({ records: [], incarnation: this.incarnation, done, end: null });
      },
    };
    this.ahead = createWriteAhead({
      ...kit,
      log: log as RecordLog,
      catchUp: { ...kit.catchUp, mayVote: () => this.mayVote },
      admits: ({ value }) => value !== "0",
      answer: (_from, request) => this.answer(request),
    });
  }

  /** The last write on its way that has a record of the key. */
  writeOf(key: string): Write | undefined {
    return this.writes.findLast(({ records }) => records.some((record) => record.key === key));
  }

  newest(key: string): CacheRecord | undefined {
    return this.writeOf(key)?.records.findLast((record) => record.key === key);
  }

  private answer(request: RequestMessage): ReplyMessage {
    if (request.type !== "store" && request.type !== "pull" && this.binds()) this.incarnation++;
    this.wasSafe.set(request, this.incarnation === this.keptIncarnation);
    return { type: "pong", incarnation: 1, request: request.request, requester: 1, known: [] };
  }
}
