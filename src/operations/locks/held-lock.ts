import type { Clock, TimerHandle } from "@phyxius/clock";
import { after } from "../../base/timers.ts";

/** An acquired lock. Its holder may assume exclusive ownership as long as `isHeld` returns true. */
export interface Lock {
  readonly key: string;
  /**
   * The fencing token, which is higher than that of every earlier holder. Send it with each action under the
   * lock, to a service that rejects tokens below the highest it has seen, because a paused process does not
   * know that it has lost the lock.
   */
  readonly token: number;
  /**
   * Aborts when the lock is released or lost. A loss is signalled a tenth of the TTL before anyone else can
   * acquire the lock.
   */
  readonly signal: AbortSignal;
  isHeld(): boolean;
  /**
   * Resolves when others can acquire the lock. It does nothing if the lock was lost. It throws as `delete`
   * does, and can be retried.
   */
  release(): Promise<void>;
}

export interface HeldLockOptions {
  readonly clock: Clock;
  readonly key: string;
  readonly token: number;
  /** How long the lock stays held after each renewal, in milliseconds of the holder's clock. */
  readonly heldMs: number;
  /** The monotonic time just before the request that acquired the lock. */
  readonly sinceMs: number;
  /** Renews the lock. Resolves with false if another holder has it, and rejects if the outcome is unknown. */
  readonly renew: (deadlineMs: number) => Promise<boolean>;
  readonly release: () => Promise<void>;
}

/**
 * The holder gives up the lock this share of its lease early, so that work under the lock has time to stop.
 */
const SAFETY_MARGIN = 1 / 10;
/**
 * The share of the lease after which the lock is renewed. `RETRY_AFTER` is the share to wait after a failed
 * renewal.
 */
const RENEW_AFTER = 1 / 3;
const RETRY_AFTER = 1 / 20;
/**
 * The fraction of the lease by which a renewal starts at the latest. This matters after a slow response,
 * because the lease counts from when the request was sent.
 */
const RENEW_BY = 1 / 2;

export class HeldLock implements Lock {
  readonly key: string;
  readonly token: number;
  readonly signal: AbortSignal;
  private readonly options: HeldLockOptions;
  private readonly controller = new AbortController();
  private untilMs = 0;
  private renewal: TimerHandle | null = null;
  private end: TimerHandle | null = null;
  /** True from the first `release` of a held lock until the cluster has acknowledged the release. */
  private isToBeReleased = false;

  constructor(options: HeldLockOptions) {
    const { key, token, sinceMs } = options;
    this.options = options;
    this.key = key;
    this.token = token;
    this.signal = this.controller.signal;
    this.keepFrom(sinceMs);
  }

  isHeld(): boolean {
    // Once the lease has run out, the lock stays lost, even if a renewal succeeds late.
    if (this.leftMs() <= 0) this.lose();
    return !this.signal.aborted;
  }

  async release(): Promise<void> {
    if (!this.signal.aborted) this.isToBeReleased = true;
    this.lose();
    if (!this.isToBeReleased) return;
    await this.options.release();
    this.isToBeReleased = false;
  }

  lose(): void {
    this.renewal?.cancel();
    this.end?.cancel();
    this.controller.abort();
  }

  private leftMs(): number {
    return this.untilMs - this.options.clock.now().monoMs;
  }

  /** @param askedMs the monotonic time just before the request that acquired or renewed the lock */
  private keepFrom(askedMs: number): void {
    const { clock, heldMs } = this.options;
    this.untilMs = askedMs + heldMs * (1 - SAFETY_MARGIN);
    this.keep(Math.min(heldMs * RENEW_AFTER, askedMs + heldMs * RENEW_BY - clock.now().monoMs));
  }

  private keep(renewInMs: number): void {
    this.renewal?.cancel();
    this.end?.cancel();
    if (!this.isHeld()) return;
    this.end = after(this.options.clock, this.leftMs(), () => this.lose());
    this.renewal = after(this.options.clock, renewInMs, () => void this.renew());
  }

  private async renew(): Promise<void> {
    const { clock, heldMs, renew } = this.options;
    const { monoMs } = clock.now();
    if (!this.isHeld()) return;
    const leftMs = Math.ceil(this.leftMs());
    let isOurs: boolean | null = null;
    try {
      isOurs = await renew(leftMs);
    } catch {
      // The renewal is retried below. The lock is lost if no retry succeeds before the lease ends.
    }
    if (!this.isHeld()) return;
    if (isOurs === null) this.keep(heldMs * RETRY_AFTER);
    else if (isOurs) this.keepFrom(monoMs);
    else this.lose();
  }
}
