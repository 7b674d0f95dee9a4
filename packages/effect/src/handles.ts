/**
 * Tracks who owns a running fiber. When an operation returns a fiber's handle, its owner takes the fiber
 * over, so the fiber outlives the operation that forked it.
 */
import type { Operation } from "./operation.ts";

/** Maps each handle to its operation, without keeping the handle alive. */
const operations = new WeakMap<object, Operation>();

export function registerHandle(handle: object, operation: Operation): void {
  operations.set(handle, operation);
}

/**
 * Moves any fibers in an operation's result, which may be a handle or a list of handles, to the operation's
 * owner.
 */
export function handOver(value: unknown, from: Operation): void {
  for (const item of Array.isArray(value) ? (value as unknown[]) : [value]) {
    const child = operations.get(item as object);
    if (child !== undefined && !child.isEnded && child.isOwnedBy(from)) from.promote(child);
  }
}
