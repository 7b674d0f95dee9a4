/** Reads what the server publishes for operators: readiness, metrics and events. */
import type { Cache, CacheEvent, Disk } from "../../../src/index.ts";
import { watchReadiness } from "../../../src/node/readiness.ts";
import { isDiskFull } from "../../../src/storage/wal/disk.ts";
import type { NodeStatus } from "../../engine/contract/node-status.ts";
import type { Plan } from "../../engine/contract/plan.ts";

/**
 * Whether the plan checks node status. Only such plans start the readiness probe, because it sends its own
 * messages.
 */
export function reportsStatus({ invariants }: Plan): boolean {
  return invariants.includes("honest-readiness") || invariants.includes("no-silent-failure");
}

export class StatusWatch {
  private running: { readonly cache: Cache; readonly whyNotReady: () => string | null } | null = null;
  private readonly events = { writeFailures: 0, discards: 0 };
  private isWriteAlarmOn = false;
  private rejectedWrites = 0;
  /**
   * The appends that hit a full disk, in the current and the previous polling interval. An append counts as a
   * rejected write only when both intervals are over. It never counts if the node has compacted its log by
   * then, since the node can then write again.
   */
  private withoutSpace = { latest: 0, earlier: 0 };

  /** Wraps a disk to count the writes that it rejects. */
  counted(disk: Disk): Disk {
    return {
      ...disk,
      append: (bytes, purposeOf) => this.count(disk.append(bytes, purposeOf)),
      replace: async (parts) => {
        await disk.replace(parts);
        this.withoutSpace = { latest: 0, earlier: 0 };
      },
      sync: () => this.count(disk.sync()),
    };
  }

  note({ type }: CacheEvent): void {
    if (type === "cache.data.discarded") this.events.discards++;
    else if (type === "cache.disk.writable") this.isWriteAlarmOn = false;
    else if (type === "cache.disk.full" || type === "cache.disk.error") {
      this.events.writeFailures++;
      this.isWriteAlarmOn = true;
    }
  }

  started(cache: Cache): void {
    this.running = { cache, whyNotReady: watchReadiness(cache) };
  }

  /** Returns the node's current status, or null until it has started. */
  read(): NodeStatus | null {
    if (this.running === null) return null;
    this.rejectedWrites += this.withoutSpace.earlier;
    this.withoutSpace = { latest: 0, earlier: this.withoutSpace.latest };
    const { disk, discards = 0 } = this.running.cache.getStats();
    return {
      whyNotReady: this.running.whyNotReady(),
      rejectedWrites: this.rejectedWrites,
      metrics: { writeFailures: (disk?.refused ?? 0) + (disk?.failures ?? 0), discards },
      events: { ...this.events },
      isWriteAlarmOn: this.isWriteAlarmOn,
    };
  }

  private count(writing: Promise<void>): Promise<void> {
    // Count failed disk writes only once the node is running. A failure during startup makes the node exit
    // with that error.
    if (this.running !== null)
      writing.catch((error) => (isDiskFull(error) ? this.withoutSpace.latest++ : this.rejectedWrites++));
    return writing;
  }
}
