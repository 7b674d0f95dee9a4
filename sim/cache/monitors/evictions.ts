import type { Hooks } from "../../../src/base/hooks.ts";

/**
 * The average number of records to recount per eviction. A larger store is therefore recounted less often.
 */
const RECOUNTED_PER_EVICTION = 16;

/**
 * Verifies evictions by recounting the store. An eviction excuses misses, so the node's own totals and limits
 * cannot be trusted.
 */
export function recountingEvictions(
  limits: Readonly<Partial<Record<string, number>>>,
  report: (event: string, key: string) => void,
): Hooks["onKey"] {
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
    const { recordsMax = before.recordsMax, bytesMax = before.bytesMax } = limits;
    if (count <= recordsMax && bytes <= bytesMax) report("evicted-within-limits", key);
  };
}
