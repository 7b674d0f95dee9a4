/**
 * Disk space that a node sets aside, as a file that it shortens when the disk is full. The file has space for
 * a compacted copy of the log, and for the small writes that a node needs to start, to elect a leader and to
 * delete keys.
 *
 * Asking the file system for its free space would not do: the answer ignores quotas, and another program can
 * take that space at any time.
 */
import { dirname } from "node:path";
import { mix32 } from "../../base/hash.ts";
import { damagedBytesIn } from "./damaged-file.ts";
import type { AppendPurpose } from "./disk.ts";
import type { Computer, OpenFile } from "./file-system.ts";
import { isOutOfSpace } from "./folders.ts";

export const BASE_BYTES = 65_536;
/** The size of a file system block. Space is freed only in whole blocks. */
const BLOCK_BYTES = 4096;
/**
 * How often a write is retried after reserved space was released for it. Another writer may take that space
 * first.
 */
const ATTEMPTS_MAX = 3;

let filler: Uint8Array | undefined;

/** Pseudo-random bytes, because a sparse or compressible file would take no space. */
function fillerBytes(): Uint8Array {
  return (filler ??= new Uint8Array(new Uint32Array(BASE_BYTES).map((_, index) => mix32(index)).buffer));
}

export class ReservedSpace {
  bytes = 0;
  /** The length to which the reserve file grows back after a write has used some of its space. */
  private claimedBytes = 0;
  /**
   * A limit on the size of the reserve file. It is finite only while damaged log files take up disk space.
   */
  private bytesMax = Infinity;
  private isMeasured = false;
  private readonly computer: Computer;
  private readonly path: string;
  /** Serializes changes of the file, because a background compaction and an append may both need space. */
  private lastChange: Promise<void> = Promise.resolve();

  constructor(computer: Computer, path: string) {
    this.computer = computer;
    this.path = path;
  }

  get hasLent(): boolean {
    return this.bytes < this.claimedBytes;
  }

  /**
   * Runs a write of about `bytes` bytes. If the disk is full, releases that much of the reserve and retries.
   */
  async lendTo(
    purpose: AppendPurpose | "rewrite",
    bytes: number,
    write: (isRetry: boolean) => Promise<void>,
  ): Promise<void> {
    for (let attempt = 0; ; attempt++) {
      try {
        return await write(attempt > 0);
      } catch (error) {
        if (!isOutOfSpace(error) || attempt === ATTEMPTS_MAX || !(await this.free(purpose, bytes)))
          throw error;
      }
    }
  }

  /**
   * Resizes the reserve file to `claimedBytes`, as far as the disk allows. This also undoes any growth that
   * `claim` has not confirmed.
   */
  restore(): Promise<void> {
    return this.change(() => this.claimedBytes);
  }

  /**
   * Grows the reserve. Resolves to false if the disk had too little space, in which case the file keeps its
   * partial growth.
   */
  async growTo(bytes: number): Promise<boolean> {
    if (this.bytesMax < bytes && (await this.damagedBytes()) === 0) this.bytesMax = Infinity;
    await this.change(() => Math.max(this.bytes, Math.min(bytes, this.bytesMax)));
    return this.bytes >= bytes;
  }

  /**
   * Shrinks the reserve by the size of the damaged logs beside it, until they are removed. A disk of the
   * recommended size cannot hold a damaged log, the new log and a whole reserve, so the node could never
   * catch up. Resolves to whether space was freed.
   */
  async makeWayForDamagedLogs(): Promise<boolean> {
    if (this.bytesMax < Infinity || this.bytes <= BASE_BYTES) return false;
    const damagedBytes = await this.damagedBytes();
    if (damagedBytes === 0) return false;
    this.bytesMax = Math.max(BASE_BYTES, this.bytes - damagedBytes);
    await this.claim(this.bytesMax);
    return true;
  }

  /** Makes the file's current length, up to `bytesMax`, the size to which the reserve is restored. */
  claim(bytesMax = Infinity): Promise<void> {
    return this.change(() => {
      this.claimedBytes = Math.min(bytesMax, Math.max(this.claimedBytes, this.bytes));
      return Math.min(this.bytes, bytesMax);
    });
  }

  /** Whether the disk has this many free bytes in addition to the full reserve. */
  async probe(bytes: number): Promise<boolean> {
    await this.change(() => this.claimedBytes + bytes);
    const hasSpace = this.bytes >= this.claimedBytes + bytes;
    await this.change(() => Math.min(this.bytes, this.claimedBytes));
    return hasSpace;
  }

  private damagedBytes(): Promise<number> {
    return damagedBytesIn(this.computer, dirname(this.path));
  }

  private async free(purpose: AppendPurpose | "rewrite", bytes: number): Promise<boolean> {
    let isFreed = false;
    await this.change(() => {
      const left = Math.max(0, Math.floor((this.bytes - bytes) / BLOCK_BYTES) * BLOCK_BYTES);
      isFreed = this.bytes > 0 && left >= this.floorFor(purpose);
      return isFreed ? left : this.bytes;
    });
    return isFreed;
  }

  /** How many bytes of the reserve a write with this purpose must leave for more important writes. */
  private floorFor(purpose: AppendPurpose | "rewrite"): number {
    if (purpose === "renewal") return (7 / 8) * this.claimedBytes;
    return purpose === "deletion" ? Math.min(BASE_BYTES, this.claimedBytes) / 8 : 0;
  }

  /**
   * Resizes the reserve file. Never rejects, because the log works without a reserve and reports disk errors
   * itself.
   */
  private change(lengthOf: () => number): Promise<void> {
    const run = async (): Promise<void> => {
      if (!this.isMeasured) {
        const found = await this.computer.stat(this.path).catch(() => null);
        this.bytes = this.claimedBytes = found?.size ?? 0;
        this.isMeasured = true;
      }
      const length = lengthOf();
      if (length === this.bytes) return;
      // Recreate the file if it is missing, since an operator who needs space may have deleted it.
      const file = await this.computer.open(this.path, "r+").catch(() => this.computer.open(this.path, "wx"));
      await this.resize(file, length).finally(() => file.close());
    };
    return (this.lastChange = this.lastChange.then(run).catch(() => {}));
  }

  private async resize(file: OpenFile, length: number): Promise<void> {
    const { size } = await file.stat();
    this.bytes = size;
    if (length < size) {
      await file.truncate(length);
      this.bytes = length;
    }
    // A quota may reject a large write entirely, so fill the last free space one block at a time.
    for (const stepBytes of [Infinity, BLOCK_BYTES]) {
      try {
        while (this.bytes < length) {
          const piece = fillerBytes().subarray(0, Math.min(stepBytes, length - this.bytes));
          this.bytes += (await file.write(piece, 0, piece.length, this.bytes)).bytesWritten;
        }
      } catch (error) {
        if (!isOutOfSpace(error)) throw error;
      }
    }
    // Sync only when the file first reaches `BASE_BYTES`, because a node needs that much reserve to start
    // after a power cut. The node reserves the rest again when it starts.
    if (size < BASE_BYTES && this.bytes >= BASE_BYTES) await file.sync();
  }
}
