import { AsyncResource } from "node:async_hooks";
import { Hold, type HoldCounter, Holder } from "./hold.ts";

export interface TimeoutHost extends HoldCounter {
  /**
   * Calls `ring` in the given context after the timeout's delay. @returns a function that cancels the call
   */
  startTimeout(timeout: Timeout, ring: () => void, context: AsyncResource): () => void;
}

export type Callback = (...args: readonly unknown[]) => unknown;

export interface TimeoutOptions {
  readonly callback: Callback;
  readonly delayMs: number;
  readonly args?: readonly unknown[];
  readonly isRepeating?: boolean;
}

/** The delay that Node uses in place of an invalid one. */
const DELAY_MS_MIN = 1;
export const DELAY_MS_MAX = 2_147_483_647;

/**
 * The object that `setTimeout` and `setInterval` return. Node's own code also holds some as socket timeouts,
 * and cancels them by setting `_onTimeout` to null.
 */
export class Timeout extends Holder {
  _destroyed = false;
  _idleTimeout: number;
  _repeat: number | null;
  private readonly host: TimeoutHost;
  private readonly id: number;
  private readonly named: Map<number, Timeout>;
  private readonly args: readonly unknown[];
  private callback: Callback | null;
  protected readonly hold: Hold;
  private readonly context = new AsyncResource("Timeout");
  private cancel: (() => void) | null = null;

  /** @param named the timeouts that were converted to a number, by that number */
  constructor(host: TimeoutHost, id: number, named: Map<number, Timeout>, options: TimeoutOptions) {
    super();
    const { callback, delayMs, args = [], isRepeating = false } = options;
    this.host = host;
    this.id = id;
    this.named = named;
    this.callback = callback;
    this.args = args;
    this.hold = new Hold(host, "Timeout");
    this._idleTimeout =
      delayMs >= DELAY_MS_MIN && delayMs <= DELAY_MS_MAX ? Math.trunc(delayMs) : DELAY_MS_MIN;
    this._repeat = isRepeating ? this._idleTimeout : null;
    this.arm();
  }

  get _onTimeout(): Callback | null {
    return this.callback;
  }

  set _onTimeout(callback: Callback | null) {
    if (callback === null) this.close();
    this.callback = callback;
  }

  refresh(): this {
    if (this.callback === null) return this;
    this.disarm();
    this.arm();
    return this;
  }

  close(): this {
    this.disarm();
    this.callback = null;
    this._destroyed = true;
    this.named.delete(this.id);
    return this;
  }

  [Symbol.toPrimitive](): number {
    if (this.callback !== null) this.named.set(this.id, this);
    return this.id;
  }

  [Symbol.dispose](): void {
    this.close();
  }

  private arm(): void {
    this.hold.begin();
    this._destroyed = false;
    this.cancel = this.host.startTimeout(this, () => this.ring(), this.context);
  }

  private disarm(): void {
    this.cancel?.();
    this.cancel = null;
    this.hold.end();
  }

  private ring(): void {
    this.cancel = null;
    const { callback } = this;
    if (callback === null) return;
    try {
      Reflect.apply(callback, this, this.args);
    } finally {
      // Repeat or finish the timer, unless the callback cleared or refreshed it.
      if (this.cancel === null && this.callback !== null) {
        if (this._repeat !== null && this._idleTimeout >= DELAY_MS_MIN) this.arm();
        else {
          this._destroyed = true;
          this.named.delete(this.id);
          this.hold.end();
        }
      }
    }
  }
}
