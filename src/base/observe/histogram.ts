/**
 * A latency histogram whose buckets are at most 1/32 as wide as their values, like G. Tene's HdrHistogram
 * with six significant bits.
 *
 * A quantile is reported as its bucket's upper bound, so it is never too low, and too high by less than 1/32
 * or 1 µs. Durations are capped at 35 minutes (2^31 µs).
 */
export class Histogram {
  count = 0;
  private readonly recentMax: number;
  private readonly buckets = new Float64Array(BUCKET_COUNT);
  private maxMicros = 0;

  /**
   * @param recentMax the count at which all buckets are halved, so that old samples fade. By default they
   * never fade.
   */
  constructor(recentMax: number = Number.POSITIVE_INFINITY) {
    this.recentMax = recentMax;
  }

  /** Records a duration without allocating. O(1), except when the buckets are halved. */
  record(durationMs: number): void {
    const micros = Math.min(MICROS_MAX, Math.max(0, Math.round(durationMs * 1000)));
    this.count++;
    if (micros > this.maxMicros) this.maxMicros = micros;
    const bucket = bucketOf(micros);
    this.buckets[bucket] = (this.buckets[bucket] as number) + 1;
    if (this.count >= this.recentMax) this.fade();
  }

  /**
   * Returns the duration at `quantile` (0 to 1) in milliseconds, or 0 if nothing was recorded. O(buckets).
   */
  quantileMs(quantile: number): number {
    const rank = Math.max(1, Math.ceil(quantile * this.count));
    if (rank > this.count) return 0;
    // Most callers want a high quantile, so the search starts at the longest duration.
    let below = this.count;
    for (let bucket = bucketOf(this.maxMicros); bucket >= 0; bucket--) {
      below -= this.buckets[bucket] as number;
      if (below < rank) return Math.min(highestOf(bucket), this.maxMicros) / 1000;
    }
    return 0;
  }

  get maxMs(): number {
    return this.maxMicros / 1000;
  }

  private fade(): void {
    this.count = 0;
    for (let bucket = 0; bucket < BUCKET_COUNT; bucket++) {
      const left = Math.floor((this.buckets[bucket] as number) / 2);
      this.buckets[bucket] = left;
      this.count += left;
    }
  }
}

/** The number of significant bits that are kept of a duration. */
const KEPT_BITS = 6;
const HALF = 1 << (KEPT_BITS - 1);
const MICROS_MAX = 2_147_483_647;
const BUCKET_COUNT = bucketOf(MICROS_MAX) + 1;

/** Below 64 µs, there is one bucket per microsecond. Above that, each power of two has 32 buckets. */
function bucketOf(micros: number): number {
  const shift = Math.max(0, 32 - Math.clz32(micros) - KEPT_BITS);
  return shift * HALF + (micros >> shift);
}

function highestOf(bucket: number): number {
  const shift = Math.max(0, Math.floor(bucket / HALF) - 1);
  return (bucket - shift * HALF + 1) * (1 << shift) - 1;
}
