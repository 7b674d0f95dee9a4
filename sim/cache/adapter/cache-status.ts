/** Reads what the server publishes for operators: readiness, metrics and events. */
import type { Cache, CacheEvent, Disk } from "../../../src/index.ts";
import { watchReadiness } from "../../../src/node/readiness.ts";
import { isDiskFull } from "../../../src/storage/wal/disk.ts";
import type { NodeStatus } from "../../engine/contract/node-status.ts";
import type { Plan } from "../../engine/contract/plan.ts";

/** Whether the plan checks node status. Only such plans start the readiness probe, because it sends its own messages. */
export function reportsStatus({ invariants }: Plan): boolean {
  return invariants.includes("honest-readiness") || invariants.includes("no-silent-failure");
}

export interface StatusWatch {
  /** Wraps a disk to count the writes that it rejects. */
  counted(disk: Disk): Disk;
  note(event: CacheEvent): void;
  started(cache: Cache): void;
  /** Returns the node's current status, or null until it has started. */
  read(): NodeStatus | null;
}

export function createStatusWatch(): StatusWatch {
  let running: { readonly cache: Cache; readonly whyNotReady: () => string | null } | null = null;
  const events = { writeFailures: 0, discards: 0 };
  let isWriteAlarmOn = false;
  let rejectedWrites = 0;
  /**
   * The appends that hit a full disk, in the current and the previous polling interval. An append counts as a rejected write only
   * when both intervals are over. It never counts if the node has compacted its log by then, since the node can then write again.
   */
  let withoutSpace = { latest: 0, earlier: 0 };

  function count(writing: Promise<void>): Promise<void> {
    // Count failed disk writes only once the node is running. A failure during startup makes the node exit with that error.
    if (running !== null)
      writing.catch((error) => (isDiskFull(error) ? withoutSpace.latest++ : rejectedWrites++));
    return writing;
  }

  return {
    counted: (disk) => ({
      ...disk,
      append: (bytes, purposeOf) => count(disk.append(bytes, purposeOf)),
      async replace(parts) {
        await disk.replace(parts);
        withoutSpace = { latest: 0, earlier: 0 };
      },
      sync: () => count(disk.sync()),
    }),
    note({ type }) {
      if (type === "cache.data.discarded") events.discards++;
      else if (type === "cache.disk.writable") isWriteAlarmOn = false;
      else if (type === "cache.disk.full" || type === "cache.disk.error") {
        events.writeFailures++;
        isWriteAlarmOn = true;
      }
    },
    started(cache) {
      running = { cache, whyNotReady: watchReadiness(cache) };
    },
    read() {
      if (running === null) return null;
      rejectedWrites += withoutSpace.earlier;
      withoutSpace = { latest: 0, earlier: withoutSpace.latest };
      const { disk, discards = 0 } = running.cache.getStats();
      return {
        whyNotReady: running.whyNotReady(),
        rejectedWrites,
        metrics: { writeFailures: (disk?.refused ?? 0) + (disk?.failures ?? 0), discards },
        events: { ...events },
        isWriteAlarmOn,
      };
    },
  };
}
