/**
 * Records evictions in the write-ahead log, so that a restart does not bring the values back.
 *
 * An eviction is logged as its stub: the same version without a value. Every release replays the last entry
 * of a version. Stubs are written in batches, and no write waits for them. Code that relies on an eviction
 * being durable calls `flush` first.
 */
import { type Clock, inBackground, type TimerHandle } from "@phyxius/clock";
import type { CacheRecord } from "../../base/record.ts";
import { after } from "../../base/timers.ts";

export interface EvictionLog {
  add(stub: CacheRecord): void;
  /** Whether the key has an eviction that a crash would undo. */
  isPending(key: string): boolean;
  /**
   * Calls back when all evictions so far are durable, or the disk has rejected them. Rejected evictions stay
   * pending.
   */
  flush(done: () => void): void;
  stop(): void;
}

export interface EvictionLogOptions {
  readonly clock: Clock;
  readonly peek: (key: string) => CacheRecord | undefined;
  readonly write: (stubs: readonly CacheRecord[], done: (isKept: boolean) => void) => void;
}

const BATCH_MS = 20;
const RETRY_MS = 1000;
const STUBS_PER_WRITE = 1024;

export function createEvictionLog({ clock, peek, write }: EvictionLogOptions): EvictionLog {
  /** For each key whose eviction is not yet durable, the sequence number of its last eviction. */
  const pending = new Map<string, number>();
  let evictions = 0;
  let timer: TimerHandle | null = null;
  let isStopped = false;

  function flushAfter(delayMs: number): void {
    if (!isStopped) timer ??= after(inBackground(clock), delayMs, () => flush(() => {}));
  }

  function flush(done: () => void): void {
    timer?.cancel();
    timer = null;
    const upTo = evictions;
    const stubs: CacheRecord[] = [];
    for (const key of pending.keys()) {
      const held = peek(key);
      if (held?.value === null) stubs.push(held);
      else pending.delete(key);
    }
    let open = Math.ceil(stubs.length / STUBS_PER_WRITE);
    if (open === 0) done();
    for (let start = 0; start < stubs.length; start += STUBS_PER_WRITE) {
      const batch = stubs.slice(start, start + STUBS_PER_WRITE);
      write(batch, (isKept) => {
        if (!isKept) flushAfter(RETRY_MS);
        else for (const { key } of batch) if ((pending.get(key) ?? 0) <= upTo) pending.delete(key);
        if (--open === 0) done();
      });
    }
  }

  return {
    add({ key }) {
      pending.set(key, ++evictions);
      flushAfter(BATCH_MS);
    },
    isPending: (key) => pending.has(key),
    flush,
    stop() {
      isStopped = true;
      timer?.cancel();
    },
  };
}
