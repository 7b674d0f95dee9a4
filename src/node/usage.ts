/** The current usage and the limit of one bounded resource of a node. */
import type { CacheNode } from "./cache-node.ts";
import type { ResolvedOptions } from "./resolve-options.ts";
import { recordsOf } from "../base/state.ts";

export interface Usage {
  /** The resource. `values` counts the records that hold a value, and is only reported with eviction. */
  readonly what: "records" | "values" | "bytes" | "journalEntries" | "hints" | "nearCopies";
  readonly level: number;
  readonly max: number;
}

/**
 * Reports each bounded resource in O(1). An audit journal that the caller supplied has its own limit, and is
 * omitted.
 */
export function usageOf(
  { state, journal, hints, near }: CacheNode,
  { limits, eviction, nearCopies, ownsJournal }: ResolvedOptions,
): Usage[] {
  const { recordsMax, stubsMax, journalEntriesMax, hintsMax } = limits;
  const records = recordsOf(state);
  const isEvicting = eviction === "lru";
  const usage: Usage[] = [
    { what: "records", level: records.size, max: isEvicting ? recordsMax + stubsMax : recordsMax },
    { what: "hints", level: hints.size, max: hintsMax },
  ];
  if (isEvicting) {
    usage.push({ what: "values", level: records.valueCount, max: recordsMax });
  }
  if (limits.bytesMax !== Number.POSITIVE_INFINITY) {
    usage.push({ what: "bytes", level: records.bytes, max: limits.bytesMax });
  }
  if (ownsJournal) usage.push({ what: "journalEntries", level: journal.size(), max: journalEntriesMax });
  if (near !== null && nearCopies !== null) {
    usage.push({ what: "nearCopies", level: near.report().copies, max: nearCopies.recordsMax });
  }
  return usage;
}
