/**
 * Revisions are versions derived from a write that was read: a touch of it, or a value loaded in its place.
 *
 * A revision keeps that write's position in the order. With a higher counter, it could sort after a
 * concurrent acknowledged write and resurrect what that write replaced. Among the revisions of one write:
 *
 * - Several loads may compete. A touch of a loaded value keeps that load's position, and sorts before every
 *   newer load.
 * - A fill sorts after every touch of the expired value, so that a delayed touch cannot bring that value
 *   back.
 * - A burial, the tombstone of an expired or evicted value, sorts after every touch too, but before every
 *   load. No client has requested it, so it must not remove a loaded value.
 * - A miss, the tombstone that a read writes for an evicted value, sorts just before burials, so the eviction
 *   is still announced.
 *
 * If a fill found no record, a replica outside its quorum may still hold one that the others have forgotten
 * (see `tombstone-collection.ts`). The fill must sort after it, so it exceeds the lowest forgotten counter
 * among the responses. That is not too high, because any later write learns an equal or higher counter from
 * one of those replicas.
 */
import { compareVersions, type Revision, type Version } from "../../base/version.ts";

export type Reason = "touch" | "fill" | "burial" | "miss";

export interface Revisions {
  /**
   * Returns a unique version that sorts after `seen` and before every later write. The version of a TTL
   * change ("touch"), or of the tombstone of an expired or evicted value ("burial"), also sorts before every
   * later load.
   * @param seen the version that was read, or null if there was no record
   * @param forgotten if there was no record, the version counter up to which all responding replicas have
   * purged old records
   */
  after(seen: Version | null, reason: Reason, forgotten?: number): Version;
}

/**
 * Revision numbers from this value up belong to loaded values (fills). Lower ones belong to TTL changes
 * (touches).
 */
const FILL_STEP = 4_294_967_296;
/**
 * The highest revision number for a touch (a TTL change), which a node reaches after weeks of heavy traffic.
 * Later touches are numbered inside a dummy parent revision with this number, just as touches of a loaded
 * value are numbered inside that load's revision. The dummy sorts before all real revisions with this number.
 */
const LAST_TOUCH = FILL_STEP - 1;
/**
 * From this revision number on, a node numbers its loaded values with a separate counter. The main counter
 * jumps ahead to the numbers that the node sees from others, so it could wrap around and repeat a number that
 * the node has already used.
 */
const HIGH_NUMBER = FILL_STEP / 2;
/**
 * The most loaded values that can be numbered as revisions of one write before the numbers would exceed the
 * safe integers. The next load takes the next version counter instead, and still sorts before a concurrent
 * write with that counter.
 */
const FILLS_MAX = 2_097_150;

/**
 * The first revision number for a burial, the tombstone of an expired or evicted value. It is above the
 * number of every TTL change.
 */
const BURIAL = 4_503_599_627_370_496;
/**
 * The first revision number for the tombstone that a read writes when it finds an evicted value. The range
 * ends at `BURIAL`.
 */
const MISS = BURIAL / 2;

/** A placeholder author that sorts before every node. */
const NOBODY = { node: "", incarnation: 1 };

/**
 * Returns the revision of the load that produced the value. For a value that was written rather than loaded,
 * returns a dummy revision that sorts before all loads.
 */
function loadOf(met: Revision | undefined): Revision {
  return met !== undefined && met.number >= FILL_STEP ? met : { number: FILL_STEP, ...NOBODY };
}

/**
 * Whether `version` is the tombstone that a read wrote because the value of version `evicted` had been
 * evicted.
 */
export function isMissOf(version: Version | null, evicted: Version): boolean {
  const touch = version?.revision?.touch;
  if (version === null || touch === undefined || touch.number < MISS || touch.number >= BURIAL) return false;
  return compareVersions(version, { ...evicted, revision: { ...loadOf(evicted.revision), touch } }) === 0;
}

export function createRevisions(self: string, incarnation: number): Revisions {
  /**
   * The last revision number used for any key, so that two revisions of one write never get the same number.
   */
  let last = 0;
  let highFills = 0;

  function numberAfter(met: number): number {
    last = Math.max(last, met) + 1;
    return last;
  }

  function fillAfter(met: Revision | undefined): Revision {
    const number = met?.number ?? 0;
    const fills = Math.floor(number / FILL_STEP) + 1;
    const next = numberAfter(number % FILL_STEP);
    const own = next < HIGH_NUMBER ? next : HIGH_NUMBER + (highFills++ % HIGH_NUMBER);
    return { number: fills * FILL_STEP + own, node: self, incarnation };
  }

  function touchAfter(met: Revision | undefined): Revision {
    const isOnTop = met !== undefined && met.number >= LAST_TOUCH;
    const number = numberAfter((isOnTop ? met.touch?.number : met?.number) ?? 0);
    const touch = { number, node: self, incarnation };
    if (isOnTop) return { ...met, touch };
    return number < LAST_TOUCH ? touch : { number: LAST_TOUCH, ...NOBODY, touch };
  }

  /**
   * Returns the revision for the tombstone of an expired or evicted value. It is encoded as a TTL change
   * whose number sorts after every real TTL change of that value.
   */
  function burialAfter(met: Revision | undefined, first = BURIAL): Revision {
    return { ...loadOf(met), touch: { number: first + numberAfter(0), node: self, incarnation } };
  }

  const revise = {
    touch: touchAfter,
    fill: fillAfter,
    burial: burialAfter,
    miss: (met: Revision | undefined) => burialAfter(met, MISS),
  };
  return {
    after(seen, reason, forgotten = 0) {
      const fills = Math.floor((seen?.revision?.number ?? 0) / FILL_STEP);
      const isNext = seen === null || (reason === "fill" && fills >= FILLS_MAX);
      const write = isNext ? { counter: (seen?.counter ?? forgotten) + 1, ...NOBODY } : seen;
      const revision = revise[reason](write.revision);
      const { counter, node, incarnation } = write;
      return { counter, node, incarnation, revision };
    },
  };
}
