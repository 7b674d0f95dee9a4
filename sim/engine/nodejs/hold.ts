export interface HoldCounter {
  /** Increments or decrements the number of handles that keep a program running. */
  hold(count: 1 | -1, kind: string): void;
}

/**
 * Keeps a simulated program alive while a handle (a timer, connection or server) is active and referenced.
 */
export class Hold {
  private readonly instance: HoldCounter;
  private readonly kind: string;
  private isActive = false;
  private isRefed = true;

  /** @param kind Node's name for the kind of handle, such as "Timeout" */
  constructor(instance: HoldCounter, kind: string) {
    this.instance = instance;
    this.kind = kind;
  }

  get hasRef(): boolean {
    return this.isRefed;
  }

  set hasRef(isRefed: boolean) {
    if (isRefed !== this.isRefed && this.isActive) this.instance.hold(isRefed ? 1 : -1, this.kind);
    this.isRefed = isRefed;
  }

  begin(): void {
    if (!this.isActive && this.isRefed) this.instance.hold(1, this.kind);
    this.isActive = true;
  }

  end(): void {
    if (this.isActive && this.isRefed) this.instance.hold(-1, this.kind);
    this.isActive = false;
  }
}

/** A base class for the timers and handles of Node that have `ref`, `unref` and `hasRef`. */
export abstract class Holder {
  protected abstract readonly hold: Hold;

  ref(): this {
    this.hold.hasRef = true;
    return this;
  }

  unref(): this {
    this.hold.hasRef = false;
    return this;
  }

  hasRef(): boolean {
    return this.hold.hasRef;
  }
}
