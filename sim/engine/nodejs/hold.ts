export interface HoldCounter {
  /** Counts one more, or one less, of the handles that keep a program running. */
  hold(count: 1 | -1, kind: string): void;
}

/** What keeps a program from ending by itself while it is active, unless it is unreferenced: a timer, a connection, a server. */
export class Hold {
  private readonly instance: HoldCounter;
  private readonly kind: string;
  private isActive = false;
  private isRefed = true;

  /** @param kind as Node calls it */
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

/** A handle of Node whose program may say whether it keeps it running. */
export abstract class Holder {
  protected abstract readonly hold: Hold;

  ref(): void {
    this.hold.hasRef = true;
  }

  unref(): void {
    this.hold.hasRef = false;
  }

  hasRef(): boolean {
    return this.hold.hasRef;
  }
}
