/**
 * Which commands of one connection may be in flight together, so that the clients of all nodes see them take effect in order: writes
 * of one key, which its queue orders, or an ordered batch of the policy.
 */
import type { Replica } from "../node/replica.ts";
import type { OrderedBatch } from "../replication/operation.ts";
import type { Overlap } from "./pipeline.ts";

export class ClusterOrder {
  private readonly replica: Pick<Replica, "openBatch" | "inBatch"> | null;
  /** Open within one turn. */
  private batch: OrderedBatch | null = null;
  /** The key of all commands in flight; null if they have several, or none. */
  private onlyKey: string | null = null;

  constructor(replica: ClusterOrder["replica"]) {
    this.replica = replica;
  }

  /**
   * Whether the command may start now. If so, it must.
   * @param isFirst no other is in flight
   * @param isLast no other waits behind it
   */
  admits({ kind, ordered }: Overlap, isFirst: boolean, isLast: boolean): boolean {
    const key = ordered?.key ?? null;
    if (isFirst && !isLast && ordered?.mayJoinBatch === true)
      this.batch ??= this.replica?.openBatch() ?? null;
    const joins = ordered?.mayJoinBatch === true && this.batch?.accepts(ordered.key) === true;
    if (!joins) this.endTurn();
    if (isFirst || joins || key === null) {
      this.onlyKey = isFirst ? key : null;
      return true;
    }
    // The queue of a key runs its reads side by side.
    return kind === "write" && key === this.onlyKey;
  }

  /** Starts the command that was admitted last. */
  start<Started>(run: () => Started): Started {
    if (this.batch === null || this.replica === null) return run();
    const { started, hasBegun } = this.replica.inBatch(this.batch, run);
    // The batch cannot order a command whose operation begins later.
    if (!hasBegun && started instanceof Promise) this.endTurn();
    return started;
  }

  endTurn(): void {
    const { batch } = this;
    this.batch = null;
    batch?.send();
  }
}
