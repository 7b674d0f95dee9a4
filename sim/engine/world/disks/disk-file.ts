/** A file on a simulated disk, which tracks how many of its bytes are durable. */
export class DiskFile {
  length = 0;
  /** How many bytes from the start of the file survive any crash. */
  safeLength = 0;
  protected bytes: Uint8Array = new Uint8Array(0);
  /**
   * Set after a failed sync. Until the file is replaced, no further bytes become durable, even if later syncs
   * succeed.
   */
  private hasFailedSync = false;
  private fresh: NewFile | null = null;

  get isReplacing(): boolean {
    return this.fresh !== null;
  }

  read(offset: number, bytesMax: number): Uint8Array {
    return this.bytes.slice(offset, Math.min(this.length, offset + bytesMax));
  }

  append(added: Uint8Array): void {
    const length = this.length + added.length;
    if (length > this.bytes.length) {
      const larger = new Uint8Array(Math.max(length, this.bytes.length * 2));
      larger.set(this.bytes.subarray(0, this.length));
      this.bytes = larger;
    }
    this.bytes.set(added, this.length);
    this.length = length;
  }

  makeSafe(length: number): void {
    if (!this.hasFailedSync) this.safeLength = Math.max(this.safeLength, length);
  }

  doubt(): void {
    this.hasFailedSync = true;
  }

  /**
   * @param count the number of parts to write immediately; the rest are pulled from the iterator when the
   * replacement ends
   */
  beginReplacing(parts: Iterable<Uint8Array>, count: number): void {
    this.fresh = { written: [], left: parts[Symbol.iterator]() };
    write(this.fresh, count);
  }

  /** Writes the remaining parts of the replacement, and returns its length. */
  completeReplacement(): number {
    const { fresh } = this;
    if (fresh === null) return 0;
    write(fresh, Infinity);
    return fresh.written.reduce((sum, { length }) => sum + length, 0);
  }

  /** Ends a replacement: either the new file is in place and durable, or the old one is unchanged. */
  endReplacing(isReplaced: boolean): void {
    const { fresh } = this;
    this.fresh = null;
    if (!isReplaced || fresh === null) return;
    write(fresh, Infinity);
    this.bytes = Buffer.concat(fresh.written);
    this.length = this.bytes.length;
    this.safeLength = this.length;
    this.hasFailedSync = false;
  }

  /** Drops the last `count` bytes, as a crash does. The rest becomes durable. */
  loseEnd(count: number): void {
    this.length -= count;
    this.safeLength = this.length;
    this.hasFailedSync = false;
  }

  flip(bit: number): void {
    const at = Math.floor(bit / 8);
    this.bytes[at] = (this.bytes[at] as number) ^ (1 << (bit % 8));
  }

  clear(): void {
    this.bytes = new Uint8Array(0);
    this.length = 0;
    this.safeLength = 0;
    this.hasFailedSync = false;
    this.fresh = null;
  }
}

interface NewFile {
  readonly written: Uint8Array[];
  readonly left: Iterator<Uint8Array>;
}

function write({ written, left }: NewFile, count: number): void {
  while (written.length < count) {
    const next = left.next();
    if (next.done === true) return;
    written.push(next.value);
  }
}
