/** Records that replicas easily get wrong: their keys sort differently in a dictionary, and their versions share counters. */
import type { CacheRecord } from "../../../../src/index.ts";
import type { Sizes } from "../../../../src/base/sizes.ts";
import { TTL_MS } from "../harness/settings.ts";
import { oneOf, type RandomInt } from "../harness/random.ts";

const STEMS = ["a", "B", "_", "\u00e9", "Z", "\uff5e", "\u{1f352}", "a b"];
/** So many versions a key may have. */
export const RANKS = 6;
/** In the order of their UTF-16 code units. */
export const MIXED_KEYS = STEMS.flatMap((stem) =>
  ["", "-", "1", "10", "2"].map((end) => stem + end),
).toSorted();

/** A deletion, or a value that is short, long or expired. A higher rank is newer. */
export function drawRecord(pick: RandomInt, key: string, rank: number, nowMs: number): CacheRecord {
  const version = { counter: 1 + (rank >> 1), node: rank % 2 === 0 ? "b" : "c", incarnation: 1 };
  const value = oneOf(pick, [null, "1", "1", `"${"l".repeat(300)}"`]);
  const expireAtMs = nowMs + (value === null || pick(6) === 0 ? 0 : TTL_MS);
  return { key, version, value, expireAtMs, operation: rank };
}

/** Each size is as usual, or so small that a few records do not fit. */
export function drawSizes(pick: RandomInt): Partial<Sizes> {
  const counts = ["versionsPerPull", "rangesPerComparison", "keysPerRange", "keysPerFetch", "recordsPerLeaf"];
  return {
    ...Object.fromEntries(counts.filter(() => pick(2) === 0).map((size) => [size, 1 + pick(5)])),
    ...(pick(4) > 0 && { charactersPerPage: oneOf(pick, [1, 65, 66, 67, 200, 600]) }),
  };
}
