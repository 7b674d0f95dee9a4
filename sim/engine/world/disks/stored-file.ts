import { DiskFile } from "./disk-file.ts";

/** After this time, bytes are written even without a sync, as on Linux. */
const WRITTEN_BACK_US = 30_000_000;

/** The attributes of a file or a folder. */
export interface Attributes {
  /** Distinguishes it from an earlier file with the same name. */
  readonly number: number;
  readonly createdMs: number;
  modifiedMs: number;
  /** When it was read, as exactly as Linux notes it. */
  accessedMs: number;
  /** The permissions, as in `chmod`. */
  mode: number;
}

type Span = [from: number, to: number];

/** What a failed sync has not written. */
interface Hole {
  spans: Span[];
  readonly old: Uint8Array | null;
  /** Whether a later sync has succeeded. Until then, the bytes are like any unsynced ones. */
  isSkipped: boolean;
}

/**
 * A file that can be written at any offset. A crash may lose changes that were not synced: the end of what
 * was appended, or all changes of earlier bytes. It does not shorten what was safe, unless that was cut off.
 */
export class StoredFile extends DiskFile {
  readonly kind = "file";
  readonly attributes: Attributes;
  private unsafeSinceUs: number | null = null;
  /** The content when it was last safe, if the present content does not begin with it. */
  private before: Uint8Array | null = null;
  /** The shortest length since then. So many bytes are there after any crash, old or new. */
  private shortest = 0;
  /** What was written since the file was last safe. */
  private dirty: Span[] = [];
  private readonly holes: Hole[] = [];

  constructor(attributes: Attributes) {
    super();
    this.attributes = attributes;
  }

  /** A synced file with the same content. */
  copy(): StoredFile {
    const copy = new StoredFile({ ...this.attributes });
    copy.append(this.read(0, this.length));
    copy.makeSafe();
    return copy;
  }

  /** Fills a gap before `offset` with zeros. */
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
    // This copies the bytes, so that those behind the new end can never be read again.
    else this.bytes = this.bytes.slice(0, length);
    this.length = length;
    this.shortest = Math.min(this.shortest, length);
    this.dirty = without(this.dirty, [length, Infinity]);
    this.repair([length, Infinity]);
  }

  /**
   * A sync has failed. As on Linux, its bytes can still be read, but later syncs skip them unless they are written again. A crash
   * then shows the old content there, or zeros.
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
    // The file may have grown since.
    if (length >= this.length) this.unsafeSinceUs = null;
  }

  /** @param quantile decides which of the unsynced changes are left */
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

  /** @param offset where the content begins to change */
  private change(offset: number, nowUs: number): void {
    this.writeBack(nowUs);
    this.unsafeSinceUs ??= nowUs;
    if (offset >= this.safeLength) return;
    // From now on no byte is safe, so this is the first change of an earlier one.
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
