/**
 * Client-side caching as in Redis: a program keeps copies of values outside the cache until it is notified of
 * a change.
 */
import { type Clock, ms } from "@phyxius/clock";
import type { Cache, KeyChange, OperationOptions } from "../../../../src/index.ts";
import { must } from "./api-call.ts";

/** How long `followChanges` waits for unresponsive machines. */
const SILENCE_MS = 3000;
const LATE_MS = 100;

/** The notifications that a program has received for one namespace since it began to listen. */
export interface Heard {
  readonly changes: KeyChange[];
  /** Whether a notification said that everything may have changed. */
  isAll: boolean;
}

export class OutsideCopies {
  /** The monotonic time at which the program last received a notification. */
  heardMs = 0;
  private readonly cache: Cache;
  private readonly clock: Clock;
  private readonly kept = new Map<string, Promise<string | null>>();
  private readonly listeners = new Map<string, Heard>();
  private begunMs: number | null = null;
  /** Whether the subscription is active. No copies are kept until then. */
  private hasBegun = false;

  constructor(cache: Cache, clock: Clock) {
    this.cache = cache;
    this.clock = clock;
  }

  async read(key: string, options: OperationOptions): Promise<string | null> {
    if (!(await this.isFollowing())) return this.ask(key, options);
    const known = this.kept.get(key);
    if (known !== undefined) return known;
    const reading = this.ask(key, options);
    this.kept.set(key, reading);
    reading.catch(() => {
      if (this.kept.get(key) === reading) this.kept.delete(key);
    });
    return reading;
  }

  /** Whether every node reports changes yet. The first call starts the subscription. */
  async isFollowing(): Promise<boolean> {
    if (this.begunMs === null) {
      this.begunMs = this.clock.now().monoMs;
      void this.follow();
    }
    if (this.hasBegun || this.clock.now().monoMs - this.begunMs <= SILENCE_MS + LATE_MS) return this.hasBegun;
    // If this machine was paused, let it first process the messages that it missed.
    await this.clock.sleep(ms(LATE_MS));
    must(this.hasBegun, `a program that begins to follow changes waited for more than ${SILENCE_MS} ms`);
    return true;
  }

  hear(namespace: string): Heard {
    const heard: Heard = { changes: [], isAll: false };
    this.listeners.set(namespace, heard);
    return heard;
  }

  private async follow(): Promise<void> {
    await this.cache.followChanges((change) => this.onChange(change));
    this.hasBegun = true;
  }

  private onChange(change: KeyChange | null): void {
    this.heardMs = this.clock.now().monoMs;
    if (change === null) {
      this.kept.clear();
      for (const heard of this.listeners.values()) heard.isAll = true;
    } else if (change.namespace === undefined) this.kept.delete(change.key);
    else this.listeners.get(change.namespace)?.changes.push(change);
  }

  private async ask(key: string, options: OperationOptions): Promise<string | null> {
    // Use `cache.read`, because it bypasses the node's near cache, which could add staleness of its own.
    return (await this.cache.read<string>(key, options)).value ?? null;
  }
}
