/**
 * `WeakRef` and `FinalizationRegistry` that never collect anything, because garbage collection is
 * nondeterministic.
 */
import { EventEmitter } from "node:events";
import { memoized } from "../../../engine/kernel/collections.ts";
import { likeOriginals } from "../like-original.ts";

export class SimulatedWeakRef<T extends object> {
  private readonly target: T;

  constructor(target: T) {
    // Let Node throw its own error for an invalid target.
    if (Object(target) !== target) void new WeakRef(target);
    this.target = target;
  }

  deref(): T {
    return this.target;
  }
}

export class SimulatedFinalizationRegistry {
  constructor(cleanup: () => void) {
    if (typeof cleanup !== "function") void new FinalizationRegistry(cleanup);
  }

  register(): void {}

  unregister(): boolean {
    return false;
  }
}

/** Creates `process.finalization`. Nothing is collected, so every callback runs unless it is unregistered. */
export function createFinalization(owner: EventEmitter): object {
  const waiting = new EventEmitter().setMaxListeners(0);
  const removers = new WeakMap<object, (() => void)[]>();
  const registerFor = (event: string) => (target: object, callback: (...args: unknown[]) => void) => {
    const listener = (): void => callback(target, event);
    memoized(removers, target, () => []).push(() => void waiting.off(event, listener));
    if (waiting.listenerCount(event) === 0) owner.once(event, () => waiting.emit(event));
    waiting.once(event, listener);
  };
  const unregister = (target: object): void => removers.get(target)?.forEach((remove) => remove());
  const own = { register: registerFor("exit"), registerBeforeExit: registerFor("beforeExit"), unregister };
  return likeOriginals(own, Reflect.get(process, "finalization") as object);
}
