import type { Operation } from "../../contract/history.ts";
import { expiryOf, mayExpire } from "../operation-times.ts";
import type { RegisterOperation } from "./register-operation.ts";
import { hasForwardZone } from "./register-zones.ts";
import type { Cluster } from "./cluster.ts";
import { runningBest } from "./running-best.ts";
import { countBelow } from "./sorted-search.ts";
import type { TimeSpan } from "../../kernel/time-span.ts";

/**
 * An index of when one key may be absent; see register-misses.ts. It takes O(n log n) to build and O(log n)
 * to query.
 */
export interface Absences {
  /**
   * The writes that can make the key absent. Each may do so at any one instant of its span at which no value
   * is known to be present.
   */
  readonly sources: readonly AbsenceSource[];
  /**
   * The interval in which one of `sources` must have removed the value for this read to miss. Null if the
   * initial state or an expiry explains the miss.
   */
  windowOf(miss: Operation): MissWindow | null;
  /**
   * Given a cluster (a write and the reads of its value), returns the cluster whose write overwrites that
   * value, if this happens as late as possible. Null if no write has to follow.
   */
  replacementOf(cluster: Cluster): Cluster | null;
}

/** A delete, or a write that may take effect when its value has already expired. */
export interface AbsenceSource extends TimeSpan {
  readonly cluster: Cluster;
}

export interface MissWindow extends TimeSpan {
  readonly miss: Operation;
  /**
   * The write of the value before the miss, with its reads. Whatever removed the value must come after them.
   */
  readonly follows: Cluster;
}

/**
 * Determines when one key can have been absent.
 * @param clusters the key's writes, each grouped with the reads that returned its value. Their zones must not
 * conflict.
 * @param allowanceUs how long before its TTL ends a read may miss a value. If it is above zero, or the TTL
 * was changed, the value may be found again after a miss; see register-misses.ts.
 */
export function createAbsences(clusters: readonly Cluster[], allowanceUs: number): Absences {
  const zones = layForwardZones(clusters);
  const { sources, blips } = sortBackwardZones(clusters, zones, allowanceUs);
  const values = [...blips, ...zones.all];

  // A value that was certainly stored before a read missed must have been removed or have expired by then.
  // Among such values, the one whose write or read was called last gives the earliest time at which the key
  // can be absent.
  const lastToRemove = runningBest(
    values,
    ({ earliestEndUs }) => earliestEndUs,
    ({ latestCallUs }) => latestCallUs,
  );
  // Finds, among the clusters in `blips` whose latest call is after a given time, the one that ends first.
  // The times are negated because `runningBest` searches below a limit.
  const firstToEnd = runningBest(
    blips,
    ({ latestCallUs }) => -latestCallUs,
    ({ earliestEndUs }) => -earliestEndUs,
  );

  function replacementOf(cluster: Cluster): Cluster | null {
    const fromUs = hasForwardZone(cluster) ? cluster.earliestEndUs : zones.beginOrSame(cluster.earliestEndUs);
    const zone = zones.firstFrom(hasForwardZone(cluster) ? cluster.latestCallUs : fromUs);
    const blip = firstToEnd.below(-fromUs);
    if (zone === null || blip === null) return zone ?? blip;
    return blip.earliestEndUs < zone.earliestEndUs ? blip : zone;
  }

  const expiries = runningBest(
    values.filter((value) => mayExpire(lastOf(value))).flatMap(spanOf),
    ({ fromUs }) => fromUs,
    ({ untilUs }) => untilUs,
  );
  function spanOf(value: Cluster): TimeSpan[] {
    const expiry = expiryOf(lastOf(value), allowanceUs);
    const fromUs = expiry.isFinal
      ? Math.max(expiry.fromUs, value.latestCallUs)
      : zones.endOfOther(expiry.fromUs, value);
    const untilUs = replacementOf(value)?.earliestEndUs ?? Number.POSITIVE_INFINITY;
    return fromUs <= untilUs ? [{ fromUs, untilUs }] : [];
  }

  return {
    sources,
    replacementOf,
    windowOf(miss) {
      const follows = lastToRemove.below(miss.callUs);
      if (follows === null) return null;
      const expiry = expiries.upTo(miss.returnUs);
      if (expiry !== null && expiry.untilUs >= miss.callUs) return null;
      return { miss, follows, fromUs: follows.latestCallUs, untilUs: zones.beginOrSame(miss.returnUs) };
    },
  };
}

function lastOf({ write, last = write }: Cluster): RegisterOperation {
  return last;
}

interface ForwardZones {
  readonly all: readonly Cluster[];
  /**
   * The first forward zone (an interval in which the key must have held one value) that begins at `us` or
   * later.
   */
  firstFrom(us: number): Cluster | null;
  /** Returns the beginning of the zone that strictly contains `us`, or `us` if there is none. */
  beginOrSame(us: number): number;
  /** Returns the end of the zone that strictly contains `us`, or `us` if there is none. */
  endOrSame(us: number): number;
  /** Like `endOrSame`, but ignores the zone `own`. */
  endOfOther(us: number, own: Cluster): number;
}

function layForwardZones(clusters: readonly Cluster[]): ForwardZones {
  const all = clusters.filter(hasForwardZone).sort((a, b) => a.earliestEndUs - b.earliestEndUs);
  const beginnings = all.map(({ earliestEndUs }) => earliestEndUs);

  function around(us: number): Cluster | null {
    const zone = all[countBelow(beginnings, us) - 1];
    return zone !== undefined && us < zone.latestCallUs ? zone : null;
  }
  return {
    all,
    firstFrom: (us) => all[countBelow(beginnings, us)] ?? null,
    beginOrSame: (us) => around(us)?.earliestEndUs ?? us,
    endOrSame: (us) => around(us)?.latestCallUs ?? us,
    endOfOther(us, own) {
      const zone = around(us);
      return zone === null || zone === own ? us : zone.latestCallUs;
    },
  };
}

/**
 * Takes the clusters (a write and its reads) whose operations can all take effect at one instant. Splits them
 * into `sources`, which make the key absent, and `blips`, which store a value.
 */
function sortBackwardZones(clusters: readonly Cluster[], zones: ForwardZones, allowanceUs: number) {
  const sources: AbsenceSource[] = [];
  const blips: Cluster[] = [];
  for (const cluster of clusters) {
    if (hasForwardZone(cluster)) continue;
    const { write, latestCallUs, earliestEndUs } = cluster;
    const expiry = expiryOf(lastOf(cluster), allowanceUs);
    const isDelete = write.kind === "delete";
    const absentFromUs = isDelete ? write.callUs : expiry.fromUs;
    // If machines expire the value at different times, hits may follow its first miss, so the absence may
    // begin before the last hit.
    const fromUs = zones.endOrSame(
      isDelete || expiry.isFinal ? Math.max(latestCallUs, absentFromUs) : absentFromUs,
    );
    const untilUs = zones.beginOrSame(earliestEndUs);
    // A write that can take effect after its value has expired acts as a delete.
    if (absentFromUs < Number.POSITIVE_INFINITY && fromUs <= untilUs) {
      sources.push({ cluster, fromUs, untilUs });
    } else {
      blips.push(cluster);
    }
  }
  return { sources, blips };
}
