/** Client-side caching as in Redis: a program keeps copies of values outside the cache until it is notified of a change. */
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

export interface OutsideCopies {
  read(key: string, options: OperationOptions): Promise<string | null>;
  /** Whether every node reports changes yet. The first call starts the subscription. */
  isFollowing(): Promise<boolean>;
  hear(namespace: string): Heard;
  /** The monotonic time at which the program last received a notification. */
  readonly heardMs: number;
}

export function createOutsideCopies(cache: Cache, clock: Clock): OutsideCopies {
  const kept = new Map<string, Promise<string | null>>();
  const listeners = new Map<string, Heard>();
  let begunMs: number | null = null;
  /** Whether the subscription is active. No copies are kept until then. */
  let hasBegun = false;
  let heardMs = 0;

  function onChange(change: KeyChange | null): void {
    heardMs = clock.now().monoMs;
    if (change === null) {
      kept.clear();
      for (const heard of listeners.values()) heard.isAll = true;
    } else if (change.namespace === undefined) kept.delete(change.key);
    else listeners.get(change.namespace)?.changes.push(change);
  }

  async function follow(): Promise<void> {
    await cache.followChanges(onChange);
    hasBegun = true;
  }

  async function isFollowing(): Promise<boolean> {
    if (begunMs === null) {
      begunMs = clock.now().monoMs;
      void follow();
    }
    if (hasBegun || clock.now().monoMs - begunMs <= SILENCE_MS + LATE_MS) return hasBegun;
    // If this machine was paused, let it first process the messages that it missed.
    await clock.sleep(ms(LATE_MS));
    must(hasBegun, `a program that begins to follow changes waited for more than ${SILENCE_MS} ms`);
    return true;
  }

  async function ask(key: string, options: OperationOptions): Promise<string | null> {
    // Use `cache.read`, because it bypasses the node's near cache, which could add staleness of its own.
    return (await cache.read<string>(key, options)).value ?? null;
  }

  return {
    isFollowing,
    get heardMs() {
      return heardMs;
    },
    hear(namespace) {
      const heard: Heard = { changes: [], isAll: false };
      listeners.set(namespace, heard);
      return heard;
    },
    async read(key, options) {
      if (!(await isFollowing())) return ask(key, options);
      const known = kept.get(key);
      if (known !== undefined) return known;
      const reading = ask(key, options);
      kept.set(key, reading);
      reading.catch(() => {
        if (kept.get(key) === reading) kept.delete(key);
      });
      return reading;
    },
  };
}
