/** Compares what a node evicts with what it may evict. */
import type { CacheRecord } from "../../../src/index.ts";
import type { Hooks } from "../../../src/base/hooks.ts";
import { LOG_KEY } from "../../../src/base/key-names.ts";
import { compareVersions } from "../../../src/base/version.ts";
import type { Insight, Witness } from "../../../src/base/witness.ts";
import type { Gauge } from "../../engine/contract/accounts.ts";

/** A large store is recounted less often, so that an eviction costs about this many records on average. */
const RECOUNTED_PER_EVICTION = 16;

/** An eviction excuses misses, so this recounts the store instead of trusting the node's own sums. */
export function recountingEvictions(report: (event: string, key: string) => void): Hooks["onKey"] {
  let evictionsToSkip = 0;
  return (event, key, before) => {
    report(event, key);
    if (before === undefined || evictionsToSkip-- > 0) return;
    let count = 0;
    let bytes = 0;
    for (const record of before.values()) {
      count++;
      bytes += Buffer.byteLength(record.key) + Buffer.byteLength(record.value ?? "");
    }
    evictionsToSkip = Math.floor(count / RECOUNTED_PER_EVICTION);
    if (count <= before.recordsMax && bytes <= before.bytesMax) report("evicted-within-limits", key);
  };
}

/** Follows one incarnation of a node, from its first record on. */
export interface EvictionWatch {
  /** The same hooks, through which this monitor hears. */
  besides(witness: Witness | undefined): Witness;
  /** @param counted how many evictions the node has counted */
  gauges(counted: { readonly evictions: number }): readonly Gauge[];
}

/**
 * @param limits those of the node. With a limit in bytes, values may be evicted at any number of them
 * @param nowMs the time in which records say when they expire
 */
export function createEvictionWatch(
  { recordsMax = Infinity, bytesMax }: Readonly<Partial<Record<string, number>>>,
  nowMs: () => number,
): EvictionWatch {
  /** The one that was used last comes last. */
  const present = new Set<string>();
  let heldOf: NonNullable<Insight["heldOf"]> = () => undefined;
  /** Keys that are being evicted at the request of a peer, in any order. */
  const following = new Set<string>();
  let outOfTurn = 0;
  let seen = 0;
  let tooEarly = 0;
  /** Keys that lost their value or came without one. They may have been evicted in the change that brought them. */
  let unclear = 0;

  function use(key: string): void {
    if (present.delete(key)) present.add(key);
  }

  /** Whether another value should have gone in the place of this one: it has expired, or was not used for longer. */
  function isOutOfTurn({ key, value }: CacheRecord): boolean {
    const atMs = nowMs();
    const bytes = Buffer.byteLength(key) + Buffer.byteLength(value ?? "");
    if (bytes > (bytesMax ?? Infinity)) return false;
    let isOlder = true;
    for (const other of present) {
      if (other === key) isOlder = false;
      const held = heldOf(other);
      if (held === undefined || held.value === null || other === LOG_KEY) continue;
      if (isOlder || held.expireAtMs <= atMs) return true;
    }
    return false;
  }

  function note(before: CacheRecord | undefined, after: CacheRecord | undefined): void {
    const key = (after ?? before)?.key ?? "";
    if (following.delete(key)) seen++;
    else if (after !== undefined && after.value === null) {
      // What is left of an evicted value has its version.
      if (before === undefined || compareVersions(before.version, after.version) !== 0) unclear++;
      // An expired value is freed also where there is room, and then that is no eviction.
      else if (before.value !== null && before.expireAtMs <= nowMs()) unclear++;
      // So is the entry of a transaction, once it is committed.
      else if (key === LOG_KEY) unclear++;
      else {
        seen++;
        const hadRoom = bytesMax === undefined && present.size <= recordsMax;
        if (before.value === null || hadRoom) tooEarly++;
        if (isOutOfTurn(before)) outOfTurn++;
      }
    }
    present.delete(key);
    if (after !== undefined && after.value !== null) present.add(key);
  }

  return {
    besides: (witness) => ({
      meet(insight) {
        heldOf = insight.heldOf ?? heldOf;
        witness?.meet(insight);
      },
      used: use,
      followsEviction: (key) => void following.add(key),
      confirmed: (record) => witness?.confirmed(record),
      compares: (peer) => witness?.compares(peer) ?? (() => {}),
      takesOver: (peer, goesOn) => witness?.takesOver(peer, goesOn) ?? (() => {}),
      heard: (...reported) => witness?.heard?.(...reported),
      answers: (peer, reply) => witness?.answers?.(peer, reply),
      ignored: (peer, request) => witness?.ignored(peer, request),
      spared: (asked, others) => witness?.spared(asked, others),
      asksInVain: (peer, type) => witness?.asksInVain?.(peer, type),
      transactionFailed: (...reported) => witness?.transactionFailed?.(...reported),
      changed(before, after) {
        note(before, after);
        witness?.changed(before, after);
      },
    }),
    gauges: ({ evictions }) => [
      { name: "values evicted although there was room", level: tooEarly, max: 0 },
      { name: "values evicted before others that were due", level: outOfTurn, max: 0 },
      { name: "evictions that are not counted", level: seen - evictions, max: 0 },
      { name: "evictions counted", level: evictions, max: seen + unclear },
    ],
  };
}
