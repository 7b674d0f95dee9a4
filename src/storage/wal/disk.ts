/**
 * Where a node keeps what must outlive it: one file, which grows at its end and is now and then replaced as a whole.
 *
 * Calls are carried out in the order in which they were made, so nobody has to wait for one to make the next.
 *
 * A crash leaves everything that a successful `sync` covered, and of what was appended since then some beginning:
 * all of it, nothing, or up to the middle of a record.
 */
export interface Disk {
  /**
   * Up to `bytesMax` bytes from `offset` on; fewer only where the file ends, none where there is no file. After a rejection the
   * file counts as damaged, unless it is an `UnopenedError`.
   */
  read(offset: number, bytesMax: number): Promise<Uint8Array>;
  /**
   * Adds to the end of the file. From here on nobody changes the bytes. Survives a crash for certain only when a
   * `sync` asked for later has succeeded. A rejection that is `isDiskFull` has added nothing; any other may have
   * added anything.
   *
   * @param purposeOf a full disk with a `reserve` calls this, and uses the reserve unless the result is null
   */
  append(bytes: Uint8Array, purposeOf?: () => AppendPurpose | null): Promise<void>;
  /**
   * The same for what a node needs to start, once there is no room: the disk may have kept some for that. `append` is used
   * where this is left out.
   */
  appendFirst?(bytes: Uint8Array): Promise<void>;
  /**
   * Resolves when everything appended before the call survives a crash. Calls that wait at the same time may share
   * one sync.
   *
   * After a rejection, nothing that was appended since the last success may be relied upon, and no later success
   * changes that: a system that could not write a page out may take it for clean from then on. Only `replace` helps.
   */
  sync(): Promise<void>;
  /**
   * Replaces the whole file by these parts, and resolves when that survives a crash. A crash meanwhile, and a
   * rejection, leave either file, whole; a rejection that is `isDiskFull` leaves the old one.
   */
  replace(parts: Iterable<Uint8Array>): Promise<void>;
  /**
   * The same, but later appends and syncs do not wait for it: they go to the old file, and follow the parts in the new one. Nothing else
   * replaces the file meanwhile. `replace` is used where this is left out.
   */
  compact?(parts: Iterable<Uint8Array>): Promise<void>;
  /** Cuts off a torn tail, durably. Without this, a node that has crashed needs space for a new file to start. */
  truncate?(length: number): Promise<void>;
  /** Without a reserve, a log that has filled its disk cannot be compacted until something else frees space. */
  readonly reserve?: DiskReserve | undefined;
  /** Says how another program has removed, replaced or resized the file, or null if none has. `replace` repairs that. Never rejects. */
  findOutsideChange?(): Promise<string | null>;
  /** Preserves the present file, which is damaged and about to be replaced. Resolves to where it is kept, or null. */
  keepDamaged?(): Promise<string | null>;
}

/**
 * Why an append may use the reserve of a full disk, from the most to the least important.
 * - `state`: the node's own state, such as a vote or a flush.
 * - `deletion`: it lets the next compaction free space.
 * - `renewal`: it stores existing values again, as some reads must.
 */
export type AppendPurpose = "state" | "deletion" | "renewal";

/** Space that a disk sets aside for `replace`, `compact`, and appends with a purpose. Neither method rejects. */
export interface DiskReserve {
  /** Sets aside space for a file of `bytes`. If not even `bytesMin` are available, resolves to false and takes no more space. */
  resize(size: { readonly bytes: number; readonly bytesMin: number }): Promise<boolean>;
  /** Whether so many bytes could be appended now without using the reserve. */
  hasSpaceFor(bytes: number): Promise<boolean>;
}

/** `disk-full`: there is no room. `disk-failed`: anything else. */
export type DiskErrorCode = "disk-full" | "disk-failed";

/** What a disk rejects with. Only the code counts, so that a disk may have an error of its own. */
export class DiskError extends Error {
  readonly code: DiskErrorCode;

  constructor(code: DiskErrorCode, message: string, options?: ErrorOptions) {
    super(message, options);
    this.name = "DiskError";
    this.code = code;
  }
}

/** Rejected by `read` where the file could not be opened for a reason that has nothing to do with what it holds, which may be all. */
export class UnopenedError extends DiskError {}

export function isDiskFull(error: unknown): boolean {
  return error instanceof Error && "code" in error && error.code === "disk-full";
}
