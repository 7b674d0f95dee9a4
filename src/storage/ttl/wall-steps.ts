/**
 * Corrects expiry times after the wall clock is set back, which would otherwise extend the lifetime of every
 * stored record. It remembers which versions existed before the step, so that replicas report their true
 * expiry to readers.
 *
 * A forward step needs no correction. Values then expire early, as they must if the machine has slept.
 */
import type { Clock, Instant } from "@phyxius/clock";
import type { CacheRecord } from "../../base/record.ts";
import { compareVersions, type Version } from "../../base/version.ts";
import { WallWatch } from "./wall-watch.ts";

/**
 * A correction for one key: `version` and all older versions expire `byMs` earlier than their records state.
 */
interface Correction {
  readonly version: Version;
  readonly byMs: number;
  /** The uncorrected expiry time, after which the correction can be dropped. */
  readonly untilMs: number;
}

/** Smaller clock steps are ignored, because their corrections are not worth the memory. */
const STEP_MS_MIN = 10;

export class WallSteps {
  private readonly watch: WallWatch;
  private readonly held: () => Iterable<CacheRecord>;
  /** The corrections for each key, oldest version first. */
  private corrections: ReadonlyMap<string, readonly Correction[]> = new Map();
  private untilMs = Number.NEGATIVE_INFINITY;
  backMs = 0;

  /**
   * @param clockSkewMs steps up to this size are ignored, because expiry checks already allow for them
   * @param held returns this node's stored records, followed by those that are waiting to be stored
   */
  constructor(clock: Pick<Clock, "now">, clockSkewMs: number, held: () => Iterable<CacheRecord>) {
    this.watch = new WallWatch(clock, clockSkewMs + STEP_MS_MIN);
    this.held = held;
  }

  /**
   * Checks for a clock step. Call this with every clock reading. It takes O(records) if the wall clock was
   * set back.
   */
  look(now: Instant): void {
    const movedMs = this.watch.step(now);
    if (this.corrections.size > 0 && this.untilMs <= now.wallMs) this.corrections = new Map();
    if (movedMs < 0) {
      this.backMs -= movedMs;
      this.remember(-movedMs, now.wallMs);
    }
  }

  /** Returns the record with its expiry time adjusted to the current setting of the wall clock. */
  correct(record: CacheRecord): CacheRecord {
    if (this.corrections.size === 0) return record;
    let excessMs = 0;
    for (const { version, byMs } of this.corrections.get(record.key) ?? []) {
      if (compareVersions(version, record.version) >= 0) excessMs += byMs;
    }
    return excessMs === 0 ? record : { ...record, expireAtMs: record.expireAtMs - excessMs };
  }

  /**
   * Records that the wall clock was set back by `byMs`, so that the expiry times of all unexpired values can
   * be corrected. Repeated steps add up to one correction for each version.
   */
  private remember(byMs: number, nowMs: number): void {
    const next = new Map<string, readonly Correction[]>();
    for (const [key, corrections] of this.corrections) {
      const left = corrections.filter(({ untilMs }) => untilMs > nowMs);
      if (left.length > 0) next.set(key, left);
    }
    this.untilMs = Math.max(this.untilMs, nowMs);
    const present = new Map<string, Correction>();
    for (const { key, version, value, expireAtMs } of this.held()) {
      if (value === null || expireAtMs <= nowMs) continue;
      // A key occurs twice if a newer record is waiting for the disk. The newer one comes later, and replaces
      // this entry.
      present.set(key, { version, byMs, untilMs: Math.max(expireAtMs, present.get(key)?.untilMs ?? 0) });
    }
    for (const [key, now] of present) {
      const before = next.get(key) ?? [];
      const last = before.at(-1);
      const isSame = last !== undefined && compareVersions(last.version, now.version) === 0;
      next.set(key, isSame ? [...before.slice(0, -1), { ...now, byMs: last.byMs + byMs }] : [...before, now]);
      this.untilMs = Math.max(this.untilMs, now.untilMs);
    }
    this.corrections = next;
  }
}
