/**
 * What a wall clock that is set back does to records that say in wall time when they end: each would live longer by the
 * step. So this remembers which versions were there before it, and their replicas report to readers when they really end.
 *
 * A step forward needs nothing. Values end early then, as they must if the machine has slept.
 */
import type { Clock, Instant } from "@phyxius/clock";
import type { CacheRecord } from "../../base/record.ts";
import { compareVersions, type Version } from "../../base/version.ts";
import { WallWatch } from "./wall-watch.ts";

/** By how much a version of a key, and those before it, end earlier than they say. */
interface Correction {
  readonly version: Version;
  readonly byMs: number;
  /** When the version says that it ends. */
  readonly untilMs: number;
}

/** Smaller steps are not worth the memory. */
const STEP_MS_MIN = 10;

export class WallSteps {
  private readonly watch: WallWatch;
  private readonly held: () => Iterable<CacheRecord>;
  /** By key, the oldest version first. */
  private corrections: ReadonlyMap<string, readonly Correction[]> = new Map();
  /** When none of them is needed any more. */
  private untilMs = Number.NEGATIVE_INFINITY;
  /** By how much the wall has been set back in all. */
  backMs = 0;

  /**
   * @param clockSkewMs within which the wall may be corrected at any time, and which is allowed for elsewhere
   * @param held the records of this node, and then those that it is about to hold
   */
  constructor(clock: Pick<Clock, "now">, clockSkewMs: number, held: () => Iterable<CacheRecord>) {
    this.watch = new WallWatch(clock, clockSkewMs + STEP_MS_MIN);
    this.held = held;
  }

  /** To be called whenever the time is looked at. O(records) when the wall was set back. */
  look(now: Instant): void {
    const movedMs = this.watch.step(now);
    if (this.corrections.size > 0 && this.untilMs <= now.wallMs) this.corrections = new Map();
    if (movedMs < 0) {
      this.backMs -= movedMs;
      this.remember(-movedMs, now.wallMs);
    }
  }

  /** The record with the end that it has by the wall as it is set now. */
  correct(record: CacheRecord): CacheRecord {
    if (this.corrections.size === 0) return record;
    let excessMs = 0;
    for (const { version, byMs } of this.corrections.get(record.key) ?? []) {
      if (compareVersions(version, record.version) >= 0) excessMs += byMs;
    }
    return excessMs === 0 ? record : { ...record, expireAtMs: record.expireAtMs - excessMs };
  }

  /** However often that happens, a version is remembered once. */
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
      // Another one may be on its way to the disk, and comes later.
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
