import { DiskFile } from "./disk-file.ts";

/** After this time, dirty bytes become durable even without a sync, as with Linux's writeback. */
const WRITTEN_BACK_US = 30_000_000;

export interface Attributes {
  /** The inode number, which distinguishes a file from an earlier one with the same name. */
  readonly number: number;
  readonly createdMs: number;
  modifiedMs: number;
  /** The last access time, with the same precision as on Linux. */
  accessedMs: number;
  mode: number;
}

type Span = [from: number, to: number];

/** The byte ranges that a failed sync did not write, with the file's previous content. */
interface Hole {
  spans: Span[];
  readonly old: Uint8Array | null;
  /**
   * True once a later sync has succeeded without writing these ranges. Until then they are ordinary unsynced
   * bytes.
   */
  isSkipped: boolean;
}

/**
 * A file that can be written at any offset. A crash may lose unsynced changes: a suffix of the appended
 * bytes, or all overwrites of earlier bytes. It never shortens the durable content, unless the file was
 * truncated.
 */
export class StoredFile extends DiskFile {
  readonly kind = "file";
  readonly attributes: Attributes;
  private unsafeSinceUs: number | null = null;
  /**
   * The last durable content, if it has been overwritten or truncated since. Null if there were only appends.
   */
  private before: Uint8Array | null = null;
  /** The shortest length since the file was last durable. At least this many bytes survive any crash. */
  private shortest = 0;
  private dirty: Span[] = [];
  private readonly holes: Hole[] = [];

  constructor(attributes: Attributes) {
    super();
    this.attributes = attributes;
  }

  copy(): StoredFile {
    const copy = new StoredFile({ ...this.attributes });
    copy.append(this.read(0, this.length));
    copy.makeSafe();
    return copy;
  }

  /** Writes bytes at an offset. A gap between the end of the file and `offset` is filled with zeros. */
  write(offset: number, bytes: Uint8Array, nowUs: number): void {
    this.change(offset, nowUs);
    if (offset > this.length) this.append(new Uint8Array(offset - this.length));
    const known = bytes.subarray(0, this.length - offset);
    this.bytes.set(known, offset);
    this.append(bytes.subarray(known.length));
    const last = this.dirty.at(-1);
    if (last?.[1] === offset) last[1] += bytes.length;
    else this.dirty.push([offset, offset + bytes.length]);
    this.repair([offset, offset + bytes.length]);
  }

  truncate(length: number, nowUs: number): void {
    this.change(length, nowUs);
    if (length > this.length) this.append(new Uint8Array(length - this.length));
    // Copy the bytes, so that those beyond the new end can never be read again.
    else this.bytes = this.bytes.slice(0, length);
    this.length = length;
    this.shortest = Math.min(this.shortest, length);
    this.dirty = without(this.dirty, [length, Infinity]);
    this.repair([length, Infinity]);
  }

  /**
   * Handles a failed sync. As on Linux, the dirty bytes can still be read, but later syncs skip them unless
   * they are written again. After a crash they show the old content, or zeros.
   */
  dropDirty(): void {
    this.holes.push({ spans: this.dirty.splice(0), old: this.before, isSkipped: false });
  }

  private repair(span: Span): void {
    for (const hole of this.holes) hole.spans = without(hole.spans, span);
  }

  private revealHoles(): void {
    for (const { spans, old, isSkipped } of this.holes.splice(0)) {
      for (const [from, to] of isSkipped ? without(spans, [this.length, Infinity]) : []) {
        this.bytes.fill(0, from, to).set(old?.subarray(from, to) ?? [], from);
      }
    }
  }

  override makeSafe(length = this.length): void {
    super.makeSafe(length);
    if (this.safeLength < length) return;
    this.before = null;
    this.dirty = without(this.dirty, [0, length]);
    for (const hole of this.holes) hole.isSkipped = true;
    // The file may have grown since the sync began, and is then still partly unsynced.
    if (length >= this.length) this.unsafeSinceUs = null;
  }

  /** @param quantile decides which of the unsynced changes survive */
  crash(quantile: number, nowUs: number): void {
    this.writeBack(nowUs);
    const { before } = this;
    if (before !== null && quantile < 0.5) {
      this.beginReplacing([before], 1);
      this.endReplacing(true);
    } else {
      const unsafe = this.length - (before === null ? this.safeLength : this.shortest);
      const share = before === null ? quantile : 2 * quantile - 1;
      this.loseEnd(Math.floor(share * (unsafe + 1)));
    }
    this.before = null;
    this.unsafeSinceUs = null;
    this.dirty = [];
    this.revealHoles();
  }

  get isUnsafe(): boolean {
    return this.unsafeSinceUs !== null || this.holes.length > 0;
  }

  /**
   * Prepares for a change that starts at `offset`, saving the durable content if the change overwrites it.
   */
  private change(offset: number, nowUs: number): void {
    this.writeBack(nowUs);
    this.unsafeSinceUs ??= nowUs;
    if (offset >= this.safeLength) return;
    // This is the first overwrite of durable bytes. Save the old content for a crash to restore, because from
    // now on no byte counts as durable.
    this.before = this.read(0, this.safeLength);
    this.shortest = this.safeLength;
    this.safeLength = 0;
  }

  private writeBack(nowUs: number): void {
    if (this.unsafeSinceUs !== null && nowUs - this.unsafeSinceUs >= WRITTEN_BACK_US) this.makeSafe();
  }
}

function without(spans: readonly Span[], [start, end]: Span): Span[] {
  return spans
    .flatMap(([from, to]): Span[] => [
      [from, Math.min(to, start)],
      [Math.max(from, end), to],
    ])
    .filter(([from, to]) => from < to);
}
