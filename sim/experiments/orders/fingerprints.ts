/**
 * States are told apart by fingerprints of 64 bits, as in TLC. A state's fingerprint is the sum of those of its parts, so the
 * order of the messages under way makes no difference. Among 100 million states, two have the same one in 1 of 3,700 searches.
 */
import { finalize, mixInt } from "../../engine/kernel/mix.ts";

export interface Fingerprint {
  readonly high: number;
  readonly low: number;
}

/** Returns a function that gives another fingerprint each time. */
export function createFingerprints(): () => Fingerprint {
  let count = 0;
  return () => ({ high: finalize(mixInt(1, ++count)) | 0, low: finalize(mixInt(2, ~count)) | 0 });
}

/**
 * Fingerprints, each with up to 16 constraints as bits. This is a hash table with open addressing. It takes 13 to 27 bytes for each
 * entry; a `Map` takes more, and ends at 16 million.
 */
export class SeenStates {
  size = 0;
  private highs = new Int32Array(1024);
  /** 0 only in a free slot. */
  private lows = new Int32Array(1024);
  private constraints = new Uint16Array(1024);

  /** Returns false if the fingerprint was there already, with all of these constraints or more. */
  add(high: number, anyLow: number, bits: number): boolean {
    const { highs, lows, constraints } = this;
    const low = anyLow === 0 ? 1 : anyLow;
    const mask = lows.length - 1;
    let at = high & mask;
    for (; lows[at] !== 0; at = (at + 1) & mask) {
      if (lows[at] === low && highs[at] === high && ((constraints[at] as number) & bits) === bits)
        return false;
    }
    highs[at] = high;
    lows[at] = low;
    constraints[at] = bits;
    if (++this.size * 4 > lows.length * 3) this.grow();
    return true;
  }

  private grow(): void {
    const { highs, lows, constraints, size } = this;
    this.highs = new Int32Array(2 * lows.length);
    this.lows = new Int32Array(2 * lows.length);
    this.constraints = new Uint16Array(2 * lows.length);
    for (const [at, low] of lows.entries()) {
      this.size = 0;
      if (low !== 0) this.add(highs[at] as number, low, constraints[at] as number);
    }
    this.size = size;
  }
}
