import { shareClasses } from "@phyxius/clock/shared-classes";

/**
 * A node's durable storage: a single append-only file that is occasionally replaced as a whole.
 *
 * Calls execute in the order in which they were made, so a caller need not await one before it makes the
 * next.
 *
 * A crash preserves everything that a successful `sync` covered, and any prefix of the later appends, which
 * may end within a record.
 */
export interface Disk {
  /**
   * Reads up to `bytesMax` bytes from `offset`. It returns fewer only at the end of the file, and none if the
   * file is missing. After a rejection the file counts as damaged, unless the error is an `UnopenedError`.
   */
  read(offset: number, bytesMax: number): Promise<Uint8Array>;
  /**
   * Appends to the file. The caller must not modify the bytes afterwards. They are durable only once a later
   * `sync` has succeeded. A rejection that satisfies `isDiskFull` has written nothing. Any other rejection
   * may have written any part.
   *
   * @param purposeOf a full disk with a `reserve` calls this, and uses the reserve unless the result is null
   */
  append(bytes: Uint8Array, purposeOf?: () => AppendPurpose | null): Promise<void>;
  /**
   * Like `append`, for the entry that a node must write to start. It may use reserved space on a full disk.
   * Default: `append`.
   */
  appendFirst?(bytes: Uint8Array): Promise<void>;
  /**
   * Resolves when everything appended before the call is durable. Concurrent calls may share one sync.
   *
   * After a rejection, all appends since the last successful sync may be lost, even if a later sync succeeds,
   * because the operating system may mark a page that it failed to write as clean. Only `replace` recovers
   * from that.
   */
  sync(): Promise<void>;
  /**
   * Atomically replaces the file's contents, and resolves when that is durable. After a crash or a rejection,
   * either the old or the new file is intact. A rejection that satisfies `isDiskFull` leaves the old one.
   */
  replace(parts: Iterable<Uint8Array>): Promise<void>;
  /**
   * Like `replace`, but in the background: later appends and syncs go to the old file, and are also added to
   * the end of the new one. The caller starts no other replacement meanwhile. Default: `replace`.
   */
  compact?(parts: Iterable<Uint8Array>): Promise<void>;
  /**
   * Durably truncates an incomplete last entry. Without this method, a node needs space for a new file to
   * start after a crash.
   */
  truncate?(length: number): Promise<void>;
  /**
   * Space that is set aside for a full disk. Without it, a log that has filled its disk cannot be compacted
   * until something else frees space.
   */
  readonly reserve?: DiskReserve | undefined;
  /**
   * Says how another program has removed, replaced or resized the file, or null if none has. `replace`
   * repairs that. Never rejects.
   */
  findOutsideChange?(): Promise<string | null>;
  /**
   * Preserves the current file, which is damaged and about to be replaced. Resolves to the path of the copy,
   * or null.
   */
  keepDamaged?(): Promise<string | null>;
}

/**
 * Why an append may use the reserve of a full disk, from the most to the least important.
 * - `state`: the node's own state, such as a vote or a flush.
 * - `deletion`: it lets the next compaction free space.
 * - `renewal`: it stores existing values again, as some reads must.
 */
export type AppendPurpose = "state" | "deletion" | "renewal";

/**
 * Disk space that is set aside for `replace`, `compact`, and appends that are given an `AppendPurpose`.
 * Neither method of this interface rejects.
 */
export interface DiskReserve {
  /**
   * Sets aside space for a file of `bytes`. If not even `bytesMin` are available, resolves to false and takes
   * no more space.
   */
  resize(size: { readonly bytes: number; readonly bytesMin: number }): Promise<boolean>;
  /** Whether so many bytes could be appended now without using the reserve. */
  hasSpaceFor(bytes: number): Promise<boolean>;
}

/** `disk-full`: the disk has no space left. `disk-failed`: any other error. */
export type DiskErrorCode = "disk-full" | "disk-failed";

/**
 * The error that a disk rejects with. Only `code` is checked, so a custom disk may use its own error class.
 */
export class DiskError extends Error {
  readonly code: DiskErrorCode;

  constructor(code: DiskErrorCode, message: string, options?: ErrorOptions) {
    super(message, options);
    this.name = "DiskError";
    this.code = code;
  }
}

/**
 * The error of a `read` that could not open the file, for example without permission. The file's contents may
 * be intact.
 */
export class UnopenedError extends DiskError {}

shareClasses("cache", { DiskError, UnopenedError });

export function isDiskFull(error: unknown): boolean {
  return error instanceof Error && "code" in error && error.code === "disk-full";
}
