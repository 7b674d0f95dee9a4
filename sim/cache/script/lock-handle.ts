/**
 * The `Lock` object that a script receives. The script survives a crash of the node, so the crash must abort
 * the lock's signal.
 */
import type { Cache, Lock } from "../../../src/index.ts";
import type { CacheRun } from "./cache-run.ts";
import type { Methods } from "./perform-call.ts";

/** @param holder the incarnation of the node that took the lock */
export function lockHandle(lock: Lock, holder: Cache, { cluster, cacheCalls, loop }: CacheRun): Lock {
  const { key, token } = lock;
  const machine = holder.self;
  const controller = new AbortController();
  const { signal } = controller;
  const listeners = cluster.lastCacheOn(machine) === holder ? cluster.crashListeners(machine) : undefined;
  let isReleasing = false;

  function end(): void {
    listeners?.delete(end);
    if (!loop.isOver) controller.abort();
  }
  listeners?.add(end);
  lock.signal.addEventListener("abort", end);
  if (listeners === undefined || lock.signal.aborted) end();

  function target(): Methods {
    const hasRestarted = cluster.cacheOn(machine) !== holder;
    return { release: () => (hasRestarted ? undefined : lock.release()) };
  }

  /**
   * Releases the lock with an ordinary call, which the script may repeat if it fails. Releasing a lost lock
   * sends nothing.
   */
  async function release(): Promise<void> {
    isReleasing ||= !signal.aborted;
    end();
    if (!isReleasing) return;
    await cacheCalls.call({ machine, namespace: null, method: "release", args: [key], target }, release);
    isReleasing = false;
  }

  return { key, token, signal, isHeld: () => !signal.aborted && lock.isHeld(), release };
}
