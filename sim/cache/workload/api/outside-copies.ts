/** Values that a program keeps outside of the cache until it hears that they have changed, as clients of Redis can. */
import { type Clock, ms } from "@phyxius/clock";
import type { Cache, KeyChange, OperationOptions } from "../../../../src/index.ts";
import { must } from "./api-call.ts";

/** Whoever begins to follow changes waits so long for machines that are silent, and a little for itself. */
const SILENCE_MS = 3000;
const LATE_MS = 100;

/** What a program has heard of one namespace since it began to listen. */
export interface Heard {
  readonly changes: KeyChange[];
  /** Everything may have changed. */
  isAll: boolean;
}

export interface OutsideCopies {
  read(key: string, options: OperationOptions): Promise<string | null>;
  /** Whether every node reports changes. Nobody asks them to before this is called. */
  isFollowing(): Promise<boolean>;
  hear(namespace: string): Heard;
  /** When the program has heard of any change last, by the monotonic clock. */
  readonly heardMs: number;
}

export function createOutsideCopies(cache: Cache, clock: Clock): OutsideCopies {
  const kept = new Map<string, Promise<string | null>>();
  const listeners = new Map<string, Heard>();
  let begunMs: number | null = null;
  /** Nothing is kept before. */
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
    // If this machine stood still, it has to hear first what it has missed.
    await clock.sleep(ms(LATE_MS));
    must(hasBegun, `a program that begins to follow changes waited for more than ${SILENCE_MS} ms`);
    return true;
  }

  async function ask(key: string, options: OperationOptions): Promise<string | null> {
    // Near copies have a limit of their own.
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
