import type { Operation } from "../../contract/history.ts";
import { type AbsenceSource, createAbsences, type MissWindow } from "./absences.ts";
import { inTimeOrder } from "../certificate.ts";
import { zoneWitnesses } from "./register-zones.ts";
import type { Cluster } from "./cluster.ts";
import { findShortage, type Shortage } from "./window-cover.ts";

/**
 * Checks the misses of one register in O(n log n), assuming that nothing is evicted.
 *
 * A miss is correct at an instant at which the key is absent. Absence begins at one of three sources, and
 * lasts until the next value:
 * - the beginning of the history;
 * - a delete (acknowledged or indeterminate), at any one instant between its call and its end;
 * - an expiry: a value with a TTL may be gone from call + ttl on, unless it was replaced before, and then
 *   does not come back.
 * (`no-expired-hit` checks that it is eventually gone.)
 *
 * All deletes write the same value, "absent", so the theory of unique values does not apply, and with
 * repeated values the general problem is NP-complete (Gibbons and Korach 1997). With absence as the only
 * repeated value it is a scheduling problem. Zones are defined in register-zones.ts, which must have found no
 * conflict.
 *
 * 1. A source at time p keeps the key absent until e(p), the earlier of the beginning of the next forward
 *    zone and the earliest
 * end of a backward zone that begins after p. Backward zones that begin by p can be placed just before the
 * source, and those that end later can be placed after it.
 * 2. So a source at p explains a miss [c, r] if and only if p <= r and e(p) >= c. Since e never decreases,
 *    this is a window lo(c)
 * <= p <= r, where lo(c) is the latest beginning of a backward zone, or end of a forward zone, among the
 * zones with f < c.
 * 3. Each delete takes one instant of its interval, and each window needs a delete in it. Using the deletes
 *    in the order of their
 * ends, each as late as possible, is optimal by an exchange argument: a later instant serves all windows that
 * are still open, and the delete that is kept can do whatever the used one could.
 *
 * Example: set a 0..1, delete 2..9, miss 3..4, set b 5..6, miss 7..8. Either miss alone is correct, with the
 * delete before 4 or between 5 and 8. Together they are a violation: the windows [0, 4] and [5, 8] are
 * disjoint, and there is only one delete.
 *
 * The check is exact if no value has a TTL. With TTLs it never gives a false alarm, but may overlook a
 * violation if a value with a TTL, whose operations all share an instant before it may expire, is concurrent
 * with another source. Such a value either ends an absence and begins one when it expires, or does neither,
 * but this check lets it begin one without ending one. For example, it accepts set a 5..7 ttl 4, set b 5..8
 * ttl 7, set c 8..10, miss 9..11, miss 17..18. The second miss needs b to be last (c never expires), hence b
 * at 8, but then b is present from 8 to 12 and the first miss is wrong.
 *
 * With clock skew, each machine expires a value at its own time. So from call + ttl - allowance until the
 * value is replaced, misses and hits may alternate. Three things change. A miss is explained by any instant
 * at which the value may be both the newest and that old, even between its hits. A value whose operations all
 * share an instant becomes a source from that age on, even if some of its hits come later. And a value may
 * expire at once if the allowance is at least its TTL.
 *
 * There are still no false alarms. The check may overlook two misses that need two overlapping writes in
 * opposite orders. With allowance 1: set a 8..11 ttl 6, set b 9..12 ttl 8, set c 12..13, miss 13..15, miss
 * 15..18. The first miss needs c at 13, after both others. The second needs b after c, at 12.
 */
export interface MissConflict {
  /**
   * Reads that found no value. The time windows in which their values must have vanished do not overlap, so
   * each read needs its own delete or expiry.
   */
  readonly misses: readonly Operation[];
  /**
   * All deletes and expiring writes that overlap the windows of the misses. There is one fewer than there are
   * misses.
   */
  readonly sources: readonly Operation[];
  /**
   * For each miss, in order, the `Cluster` (a write and its reads) of the value that was stored before the
   * miss.
   */
  readonly removed: readonly Cluster[];
  /** The counterexample: all operations of the misses, sources and removed values, in time order. */
  readonly operations: readonly Operation[];
}

export function findMissConflict(
  clusters: readonly Cluster[],
  misses: readonly Operation[],
  allowanceUs = 0,
): MissConflict | null {
  if (misses.length === 0) return null;
  const shortage = findUnexplained(clusters, misses, allowanceUs);
  if (shortage === null) return null;
  const wrong = shortage.windows.map(({ miss }) => miss);
  const removed = shortage.windows.map(({ follows }) => follows);
  const sources = shortage.sources.map(({ cluster }) => cluster);
  const shown = [...withReplacements(clusters, removed, sources, wrong, allowanceUs), ...sources];
  return {
    misses: wrong,
    sources: sources.map(({ write }) => write),
    removed,
    operations: inTimeOrder([...wrong, ...shown.flatMap(zoneWitnesses)]),
  };
}

function findUnexplained(
  clusters: readonly Cluster[],
  misses: readonly Operation[],
  allowanceUs: number,
): Shortage<MissWindow, AbsenceSource> | null {
  const absences = createAbsences(clusters, allowanceUs);
  const windows: MissWindow[] = [];
  for (const miss of misses) {
    const window = absences.windowOf(miss);
    if (window !== null) windows.push(window);
  }
  return findShortage(windows, absences.sources);
}

/**
 * Adds values to the counterexample until it is a violation on its own. Seen alone, a miss might be explained
 * by an expiry, although in the full history the value was overwritten before it could expire. The
 * overwriting value is then added, and the check is repeated.
 */
function withReplacements(
  clusters: readonly Cluster[],
  removed: readonly Cluster[],
  sources: readonly Cluster[],
  misses: readonly Operation[],
  allowanceUs: number,
): ReadonlySet<Cluster> {
  const absences = createAbsences(clusters, allowanceUs);
  const shown = new Set(removed);
  while (findUnexplained([...new Set([...shown, ...sources])], misses, allowanceUs) === null) {
    const known = Array.from(shown);
    for (const cluster of known) {
      const replacement = absences.replacementOf(cluster);
      if (replacement !== null) shown.add(replacement);
    }
    // In rare cases, adding the replacing writes is not enough to show the violation. Then show all writes of
    // the key, with their reads.
    if (shown.size === known.length) for (const cluster of clusters) shown.add(cluster);
  }
  return shown;
}
