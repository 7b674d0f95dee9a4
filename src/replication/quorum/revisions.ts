/**
 * Versions of what follows from a write that was met: a touch, or a value that was loaded in its place.
 *
 * They keep the write's place in the order. Were they only above its counter, one that follows a write could come
 * after another write of the same counter by another node, which was acknowledged meanwhile, and bring back what that
 * one had replaced.
 *
 * What was loaded is a value of its own, and others may be loaded in the place of the same write at the same time. So a
 * touch keeps the place of the load that it has met, in the same way and for the same reason: it comes before every other
 * load that is newer.
 *
 * Whoever fills has met a value that is over, or none. So a fill comes above every touch of that value: one that was
 * still under way when the value ended must not bring it back.
 *
 * The tombstone of a value that has expired or was evicted (a burial) comes above every touch of that value too, but before every load. No
 * client has asked for it, so it must not remove what one has loaded meanwhile.
 * A read that misses an evicted value writes such a tombstone too. It comes just before the burials, so that the eviction is still announced.
 *
 * Where a fill has met nothing, one replica may still hold what the others have forgotten (see `tombstone-collection.ts`), and not have
 * been asked. The fill must come after that, or it is lost. Every replica that has forgotten it knows of a counter as high;
 * so the least that any of those who were asked knows of is high enough. And it is not too high: a write that begins
 * later hears of a higher one from one of them.
 */
import { compareVersions, type Revision, type Version } from "../../base/version.ts";

export type Reason = "touch" | "fill" | "burial" | "miss";

export interface Revisions {
  /**
   * A version that no other revision has, newer than `seen` and older than every other write that is; and if it is a
   * touch or a burial, older than every other load that is.
   * @param seen null where nothing was met
   * @param forgotten where nothing was met: the counter that every replica that was asked knows to be forgotten
   */
  after(seen: Version | null, reason: Reason, forgotten?: number): Version;
}

/** The number of a fill is this or more, that of a touch is less. */
const FILL_STEP = 4_294_967_296;
/**
 * A node that is busy for weeks uses up the numbers of touches. The touches that come then are touches of this one, as if it were a
 * load: there are numbers enough for those. Nobody makes it, and it comes before all others of its number.
 */
const LAST_TOUCH = FILL_STEP - 1;
/**
 * A node's numbers jump to those that it meets, so high ones would soon wrap round to one that its own fill had. From here on, a
 * node counts its fills one by one.
 */
const HIGH_NUMBER = FILL_STEP / 2;
/**
 * After so many in the place of one write, the next fill takes the place after it. More would have numbers that are not exact. A
 * concurrent write of the same counter comes after that fill, as it must.
 */
const FILLS_MAX = 2_097_150;

/** Above the number of every touch. */
const BURIAL = 4_503_599_627_370_496;
/** The numbers from here to `BURIAL` are those of misses. */
const MISS = BURIAL / 2;

/** Comes before every node. */
const NOBODY = { node: "", incarnation: 1 };

/** A write that was not loaded gets a load that nobody makes, before all others. */
function loadOf(met: Revision | undefined): Revision {
  return met !== undefined && met.number >= FILL_STEP ? met : { number: FILL_STEP, ...NOBODY };
}

/** Whether a read wrote `version` because it missed the value of `evicted`. */
export function isMissOf(version: Version | null, evicted: Version): boolean {
  const touch = version?.revision?.touch;
  if (version === null || touch === undefined || touch.number < MISS || touch.number >= BURIAL) return false;
  return compareVersions(version, { ...evicted, revision: { ...loadOf(evicted.revision), touch } }) === 0;
}

export function createRevisions(self: string, incarnation: number): Revisions {
  /** Of all keys together, so that two for the same write never have the same number. */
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

  /** The last touch of a load. */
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
