/** `WeakRef` and `FinalizationRegistry` that never collect anything, because garbage collection is nondeterministic. */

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
