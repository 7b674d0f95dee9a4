import type { Clock, TimerHandle } from "@phyxius/clock";
import { after } from "../../base/timers.ts";

/** A lock in the hands of its holder, who may assume that nobody else has it as long as `isHeld`. */
export interface Lock {
  readonly key: string;
  /**
   * Higher than that of every holder before. Whatever is done under the lock should go with it, to somebody who refuses a
   * lower one than the highest that he has seen: a process that stands still does not know that it has lost the lock.
   */
  readonly token: number;
  /** Raised when the lock is lost, a tenth of its time before anybody else can have it, and when it is released. */
  readonly signal: AbortSignal;
  isHeld(): boolean;
  /** Resolves when others may have it. Harmless when it is lost; throws as `delete` does, and may then be called again. */
  release(): Promise<void>;
}

export interface HeldLockOptions {
  readonly clock: Clock;
  readonly key: string;
  readonly token: number;
  /** For how long it is held after each renewal, by the clock of the holder, in milliseconds. */
  readonly heldMs: number;
  /** The monotonic time before the question by which it was acquired. */
  readonly sinceMs: number;
  /** False when somebody else has it. Rejects when nobody knows. */
  readonly renew: (deadlineMs: number) => Promise<boolean>;
  readonly release: () => Promise<void>;
}

/** So much of the time is left to those who work under a lock, to stop. */
const SPARE = 1 / 10;
/** And after so much of it the lock is renewed, or renewing it is tried again. */
const RENEW_AFTER = 1 / 3;
const RETRY_AFTER = 1 / 20;
/** The time counts from the question. However long the answer took, it is renewed when so much is over. */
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
  /** It was given up before it was lost, and others may not know yet. */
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
    // Once it has said no, it never says yes again, even if a renewal comes late.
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

  /** Nobody renews it any more. */
  lose(): void {
    this.renewal?.cancel();
    this.end?.cancel();
    this.controller.abort();
  }

  private leftMs(): number {
    return this.untilMs - this.options.clock.now().monoMs;
  }

  /** @param askedMs the monotonic time before the question by which it was acquired or renewed */
  private keepFrom(askedMs: number): void {
    const { clock, heldMs } = this.options;
    this.untilMs = askedMs + heldMs * (1 - SPARE);
    this.keep(Math.min(heldMs * RENEW_AFTER, askedMs + heldMs * RENEW_BY - clock.now().monoMs));
  }

  /** Watches for the end, and renews the lock before it. */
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
      // Perhaps next time. The lock is lost when there is none.
    }
    if (!this.isHeld()) return;
    if (isOurs === null) this.keep(heldMs * RETRY_AFTER);
    else if (isOurs) this.keepFrom(monoMs);
    else this.lose();
  }
}
