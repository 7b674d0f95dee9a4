/**
 * Empties a large node that has no peers, in O(1). It needs no tombstones: once nothing is under way, no older record can arrive.
 * Among peers it could, so they agree on a flush (`flush.ts`).
 */
import { ms } from "@phyxius/clock";
import { IndeterminateError } from "../base/errors.ts";
import type { OperationHost } from "../operations/host.ts";

/**
 * Deletes all keys of these namespaces, where `undefined` stands for keys in none. Resolves to false, and does nothing, if the node has
 * peers, few records, or values in other namespaces, or stays busy.
 *
 * @throws IndeterminateError if the write-ahead log fails
 */
export type DropAll = (namespaces: readonly (string | undefined)[]) => Promise<boolean>;

/** Under this key a cache has it for the server. It is no part of the public interface. */
export const DROP_ALL = Symbol.for("cache-sim.drop-all");

export function dropAllOf(cache: object): DropAll | undefined {
  return (cache as { readonly [DROP_ALL]?: DropAll })[DROP_ALL];
}

interface Parts extends Pick<OperationHost, "state" | "store" | "counts" | "operations" | "clock"> {
  /** For how long new operations may have to wait. */
  readonly patienceMs: number;
  /** Whether no operation is running, and no record is on its way to the disk. */
  readonly isIdle: () => boolean;
  /** Resolves to whether the records stay gone after a crash. */
  readonly onDropped: () => Promise<boolean>;
}

export async function dropAll(parts: Parts, namespaces: Parameters<DropAll>[0]): Promise<boolean> {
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
