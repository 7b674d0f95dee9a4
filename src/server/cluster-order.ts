/**
 * Decides which commands of one connection may be in flight together, so that clients of every node see them
 * take effect in order. These are either commands that `batches.ts` orders, or writes to a single key, which
 * that key's queue orders.
 */
import type { Overlap } from "./pipeline.ts";

export class ClusterOrder {
  private areBatched = false;
  /** The key that all commands in flight use, or null if they use several keys or none. */
  private onlyKey: string | null = null;

  /**
   * Whether the command may start now. If this returns true, the caller must start it.
   * @param isFirst whether the connection has no other command in flight
   */
  admits({ kind, orderedKey, isBatched = false }: Overlap, isFirst: boolean): boolean {
    if (!isFirst && isBatched !== this.areBatched) return false;
    this.areBatched = isBatched;
    if (isFirst || orderedKey === undefined) {
      this.onlyKey = isFirst ? (orderedKey ?? null) : null;
      return true;
    }
    // Only writes may overlap, because a key's queue runs reads concurrently and so does not order them.
    return kind === "write" && orderedKey === this.onlyKey;
  }
}
