/**
 * Draws the values that a store holds after a workload has run for a long time. A read loads a missing or
 * expired value, a write removes it, and both arrive at random. Eviction follows Che's approximation (Che,
 * Tung and Wang, 2002): a value is evicted once it has been idle for a time that is the same for all keys.
 * Keys are then independent, so each is simulated alone.
 */
import type { Draw } from "../../engine/kernel/draw.ts";

export interface KeyRates {
  readonly key: string;
  readonly readsPerMs: number;
  readonly writesPerMs: number;
}

export interface Retention {
  /** The TTL of a value, or Infinity if values do not expire. */
  readonly ttlMs: number;
  /** How long a value is kept after its TTL. */
  readonly staleMs: number;
  /** How many values the store can hold. May be Infinity. */
  readonly capacity: number;
  /** Whether a full store evicts its least recently used value. If false, it rejects new values. */
  readonly evicts: boolean;
}

export interface StoredValue {
  readonly key: string;
  /** The remaining TTL. Negative for a stale value. */
  readonly remainingMs: number;
  readonly idleMs: number;
}

/** The mean number of recent requests that are simulated for each key. */
const RECENT_REQUESTS = 16;

/** Returns the stored values, ordered from least to most recently used. */
export function drawSteadyState(keys: readonly KeyRates[], retention: Retention, draw: Draw): StoredValue[] {
  const byRecency = (idleMsMax: number): StoredValue[] =>
    keys
      .flatMap((rates) => drawValue(rates, retention, idleMsMax, draw.at(rates.key)) ?? [])
      .sort((a, b) => a.idleMs - b.idleMs);
  const unlimited = byRecency(Infinity);
  // An evicted value gets a fresh TTL when it is loaded again. To model that, find how long a value can be
  // idle before it is evicted, and draw all values again with that limit.
  const firstEvicted = retention.evicts ? unlimited[retention.capacity] : undefined;
  const values = firstEvicted === undefined ? unlimited : byRecency(firstEvicted.idleMs);
  return values.slice(0, retention.capacity).reverse();
}

/** Simulates a key's last requests before time 0. Returns null if they leave no value. */
function drawValue(
  rates: KeyRates,
  { ttlMs, staleMs }: Retention,
  idleMsMax: number,
  draw: Draw,
): StoredValue | null {
  const { key, readsPerMs, writesPerMs } = rates;
  if (readsPerMs === 0) return null;
  const perMs = readsPerMs + writesPerMs;
  let nowMs = -RECENT_REQUESTS / perMs;
  let lastReadMs = nowMs;
  let expiresMs = nowMs + drawRemainingMs(rates, ttlMs, draw);
  for (let index = 0; ; index++) {
    const request = draw.at(index);
    nowMs -= Math.log(1 - request.uniform("gap")) / perMs;
    if (nowMs >= 0) break;
    if (request.uniform("kind") * perMs < writesPerMs) expiresMs = -Infinity;
    else {
      if (nowMs >= expiresMs || nowMs - lastReadMs > idleMsMax) expiresMs = nowMs + ttlMs;
      lastReadMs = nowMs;
    }
  }
  return expiresMs + staleMs > 0 ? { key, remainingMs: expiresMs, idleMs: -lastReadMs } : null;
}

/**
 * Draws a key's remaining TTL at a random moment without eviction, or -Infinity if it has no value. The key
 * alternates between having a value, until the TTL or a write ends it, and waiting for the next read.
 */
function drawRemainingMs({ readsPerMs, writesPerMs }: KeyRates, ttlMs: number, draw: Draw): number {
  if (writesPerMs === 0 && ttlMs === Infinity) return Infinity;
  const meanLifetimeMs = writesPerMs === 0 ? ttlMs : (1 - Math.exp(-writesPerMs * ttlMs)) / writesPerMs;
  const phaseMs = draw.uniform("phase") * (meanLifetimeMs + 1 / readsPerMs);
  if (phaseMs >= meanLifetimeMs) return -Infinity;
  const ageMs = writesPerMs === 0 ? phaseMs : -Math.log(1 - writesPerMs * phaseMs) / writesPerMs;
  return ttlMs - ageMs;
}
