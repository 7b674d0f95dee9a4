/** What the garbage collector does when it likes never happens in a simulation: it would be at another time in each run. */

export class SimulatedWeakRef<T extends object> {
  private readonly target: T;

  constructor(target: T) {
    this.target = target;
  }

  deref(): T {
    return this.target;
  }
}

export class SimulatedFinalizationRegistry {
  register(): void {}

  unregister(): boolean {
    return false;
  }
}
