/**
 * Empties a large node that has no peers, in O(1). It needs no tombstones, because no older record can arrive
 * once all operations have ended. A node with peers could receive one, so a cluster agrees on a flush instead
 * (`flush.ts`).
 */
import { ms } from "@phyxius/clock";
import { IndeterminateError } from "../base/errors.ts";
import type { OperationHost } from "../operations/host.ts";

/**
 * Deletes all keys of these namespaces (`undefined` selects the keys outside any namespace). Resolves to
 * false, and does nothing, if the node has peers, few records or values in other namespaces, or if it stays
 * busy.
 *
 * @throws IndeterminateError if the write-ahead log fails
 */
export type DropAll = (namespaces: readonly (string | undefined)[]) => Promise<boolean>;

/** The private property through which the Redis server reaches a cache's `DropAll`. */
export const DROP_ALL = Symbol.for("cache-sim.drop-all");

export function dropAllOf(cache: object): DropAll | undefined {
  return (cache as { readonly [DROP_ALL]?: DropAll })[DROP_ALL];
}

interface DropAllParts extends Pick<OperationHost, "state" | "store" | "counts" | "operations" | "clock"> {
  /** The longest time for which new operations are held back while running ones finish. */
  readonly patienceMs: number;
  /** Whether no operation is running, and no record is waiting for the disk. */
  readonly isIdle: () => boolean;
  /** Called after the records are dropped. Resolves to whether the deletion is durable. */
  readonly onDropped: () => Promise<boolean>;
}

export async function dropAll(parts: DropAllParts, namespaces: Parameters<DropAll>[0]): Promise<boolean> {
  const { state, store, counts, operations, clock } = parts;
  const keptKeys = () => (state.deref().nodes.size === 0 ? counts.keysBesides(namespaces) : null);
  const resume = keptKeys() === null ? null : operations.hold();
  if (resume === null) return false;
  try {
    const untilMs = clock.now().monoMs + parts.patienceMs;
    do await clock.sleep(ms(1));
    while (!parts.isIdle() && clock.now().monoMs < untilMs);
    const kept = keptKeys();
    if (kept === null || !parts.isIdle()) return false;
    store.dropAllBut(kept);
    if (await parts.onDropped()) return true;
    throw new IndeterminateError(
      "the keys are deleted, but the write-ahead log failed, so a crash may bring them back: check the disk",
      null,
    );
  } finally {
    resume();
  }
}
