/**
 * A set of strings that stores only 52-bit hashes. A large database copy has more phrases than a `Set` can
 * hold.
 */
export class TextSet {
  private slots = new Float64Array(1024);
  private size = 0;

  add(text: string): void {
    const hash = hashOf(text);
    const slot = this.slotOf(hash);
    if (this.slots[slot] === hash) return;
    this.slots[slot] = hash;
    if (++this.size < this.slots.length * 0.7) return;
    const previous = this.slots;
    this.slots = new Float64Array(previous.length * 2);
    for (const each of previous) if (each !== 0) this.slots[this.slotOf(each)] = each;
  }

  has(text: string): boolean {
    return this.slots[this.slotOf(hashOf(text))] !== 0;
  }

  /**
   * Returns the array index that holds the hash, or else the free index where it belongs (linear probing; 0
   * means free).
   */
  private slotOf(hash: number): number {
    const mask = this.slots.length - 1;
    let slot = hash & mask;
    while (this.slots[slot] !== 0 && this.slots[slot] !== hash) slot = (slot + 1) & mask;
    return slot;
  }
}

function hashOf(text: string): number {
  let low = 0x81_1c_9d_c5;
  let high = text.length;
  for (let at = 0; at < text.length; at++) {
    low = Math.imul(low ^ text.charCodeAt(at), 0x01_00_01_93);
    high = Math.imul(high ^ (high >>> 15) ^ text.charCodeAt(at), 0x9e_37_79_b1);
  }
  return (high >>> 12) * 2 ** 32 + ((low ^ (low >>> 16)) >>> 0) + 1;
}
