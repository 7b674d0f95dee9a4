/**
 * States are identified by 64-bit fingerprints, as in TLC. A state's fingerprint is the sum of its parts'
 * fingerprints, so the order of the messages in flight makes no difference. With 100 million states, about 1
 * search in 3,700 has a collision.
 */
import { finalize, mixInt } from "../../engine/kernel/mix.ts";

export interface StateFingerprint {
  readonly high: number;
  readonly low: number;
}

export function createFingerprints(): () => StateFingerprint {
  let count = 0;
  return () => ({ high: finalize(mixInt(1, ++count)) | 0, low: finalize(mixInt(2, ~count)) | 0 });
}

/**
 * The set of visited states: fingerprints, each with a mask of up to 16 precedence constraints. It is a hash
 * table with open addressing, which takes 13 to 27 bytes per entry. A `Map` takes more, and is limited to 16
 * million entries.
 */
export class SeenStates {
  size = 0;
  private highs = new Int32Array(1024);
  /** The low half of each fingerprint. 0 marks a free slot. */
  private lows = new Int32Array(1024);
  private constraints = new Uint16Array(1024);

  /**
   * Adds a fingerprint with the constraint mask `bits`. Returns false, and adds nothing, if it is already
   * stored with a mask that includes all of those bits.
   */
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
