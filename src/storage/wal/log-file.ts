/**
 * The file operations of a `FileDisk`. `DiskQueue` calls them one at a time, except for the writes of a
 * background compaction.
 */
import { join } from "node:path";
import type { Computer, FileStatus, OpenFile } from "./file-system.ts";
import { DiskError, UnopenedError } from "./disk.ts";
import { errorCode } from "./error-code.ts";
import { FolderLockError, type FolderLock, lockFolder } from "./folder-lock.ts";
import { isOutOfSpace, makeFolder, syncFolder } from "./folders.ts";
import { BASE_BYTES, ReservedSpace } from "./reserved-space.ts";

/** The error codes with which opening a file can fail although its contents are intact. */
const ACCESS_ERROR_CODES: ReadonlySet<string> = new Set([
  "EACCES",
  "EPERM",
  "EROFS",
  "EBUSY",
  "EMFILE",
  "ENFILE",
]);

export const NO_BYTES = new Uint8Array(0);

interface LogFileOwner {
  /** Closes the disk, because another disk in this process wants the folder. */
  readonly close: () => Promise<void>;
  readonly onSyncFailure: (problem: DiskError) => void;
}

interface ExclusiveJobs {
  readonly isClosed: boolean;
  runAlone(run: () => Promise<void>): Promise<void>;
}

export class LogFile {
  readonly path: string;
  spare: ReservedSpace;
  /** The bytes appended since the running background compaction began, or null if none is running. */
  tail: Uint8Array[] | null = null;
  private readonly computer: Computer;
  private readonly folder: string;
  private readonly freshPath: string;
  private readonly bytesPerPart: number;
  private readonly owner: LogFileOwner;
  private file: OpenFile | null = null;
  /** The length of the file's valid contents, which is where the next append goes. */
  private length = 0;
  /**
   * Whether this process created the file. A file from an earlier process is never empty unless it was
   * truncated.
   */
  private wasCreated = false;
  /** Whether this process has synced the folder since the file was created or renamed. */
  private isNameSynced = false;
  private lock: FolderLock | null = null;
  /** The inode number of `file`, once it is needed. */
  private inode: number | undefined;
  /** Whether another program has changed the file since it was last replaced. */
  private wasChangedOutside = false;

  constructor(computer: Computer, folder: string, bytesPerPart: number, owner: LogFileOwner) {
    this.computer = computer;
    this.folder = folder;
    this.bytesPerPart = bytesPerPart;
    this.owner = owner;
    this.path = join(folder, "log");
    this.freshPath = join(folder, "log.new");
    this.spare = new ReservedSpace(computer, join(folder, "spare"));
  }

  /** Appends either all of the bytes or none of them. */
  async write(bytes: Uint8Array): Promise<void> {
    const handle = await this.opened();
    let written = 0;
    try {
      while (written < bytes.length) {
        const { bytesWritten } = await handle.write(
          bytes,
          written,
          bytes.length - written,
          this.length + written,
        );
        written += bytesWritten;
      }
    } catch (error) {
      // Remove a partial entry, because it would make all later entries unreadable.
      if (written > 0) await failingAsBroken(() => handle.truncate(this.length));
      throw error;
    }
    this.length += written;
    this.tail?.push(bytes);
  }

  async sync(): Promise<void> {
    try {
      await (await this.opened()).datasync();
      // Syncing a deleted or replaced file succeeds, but the next start would not find its data.
      const { statSync } = this.computer;
      const change = statSync === undefined ? null : await this.findOutsideChange(statSync);
      if (change !== null) throw new DiskError("disk-failed", change);
    } catch (error) {
      this.owner.onSyncFailure(this.explain(error));
      throw error;
    }
    // An earlier process may have died between a rename and the folder sync. A power cut would then restore
    // the old file.
    if (!this.isNameSynced) await this.syncName();
  }

  async readAt(offset: number, bytesMax: number): Promise<Uint8Array> {
    const handle = await this.openExisting();
    if (handle === null) return NO_BYTES;
    if (this.length === 0 && !this.wasCreated) {
      throw new DiskError(
        "disk-failed",
        `${this.path} had data but is now empty: something else truncated it`,
      );
    }
    const buffer = new Uint8Array(Math.max(0, Math.min(bytesMax, this.length - offset)));
    let filled = 0;
    while (filled < buffer.length) {
      const { bytesRead } = await handle.read(buffer, filled, buffer.length - filled, offset + filled);
      if (bytesRead === 0) break;
      filled += bytesRead;
    }
    return buffer.subarray(0, filled);
  }

  async truncate(length: number): Promise<void> {
    await (await this.opened()).truncate(length);
    this.length = length;
    await this.sync();
  }

  explain(error: unknown): DiskError {
    if (error instanceof DiskError) return error;
    const code = isOutOfSpace(error) ? "disk-full" : "disk-failed";
    const reason = error instanceof Error ? error.message : String(error);
    return new DiskError(code, `${this.path}: ${reason}`, { cause: error });
  }

  // The following methods open and close the log file.

  async opened(): Promise<OpenFile> {
    if (this.file !== null) return this.file;
    const existing = await this.openExisting();
    if (existing !== null) return existing;
    await makeFolder(this.computer, this.folder);
    await this.ensureLocked();
    this.file = await this.computer.open(this.path, "w+");
    this.length = 0;
    this.wasCreated = true;
    await this.syncName();
    return this.file;
  }

  private async openExisting(): Promise<OpenFile | null> {
    if (this.file !== null) return this.file;
    let found: OpenFile;
    try {
      await this.ensureLocked();
      found = await this.computer.open(this.path, "r+");
    } catch (error) {
      if (errorCode(error) === "ENOENT") return null;
      const mayBeWhole = error instanceof FolderLockError || ACCESS_ERROR_CODES.has(errorCode(error));
      throw mayBeWhole
        ? new UnopenedError("disk-failed", this.explain(error).message, { cause: error })
        : error;
    }
    try {
      this.length = (await found.stat()).size;
    } catch (error) {
      await found.close();
      throw error;
    }
    this.file = found;
    return this.file;
  }

  private async ensureLocked(): Promise<void> {
    this.lock ??= await lockFolder(this.computer, this.folder, this.owner.close);
  }

  async syncName(): Promise<void> {
    await syncFolder(this.computer, this.folder);
    this.isNameSynced = true;
  }

  /** @param compacting a background compaction that must end first */
  async close(compacting: Promise<unknown> | null): Promise<void> {
    if (compacting !== null) await compacting;
    await this.file?.close();
    this.file = null;
    await this.lock?.release();
    this.lock = null;
  }

  /**
   * Describes how another program has removed, replaced or resized the file. Resolves to null if none has.
   */
  async findOutsideChange(
    stat: (path: string) => FileStatus | Promise<FileStatus> = (path) => this.computer.stat(path),
  ): Promise<string | null> {
    const { file, path } = this;
    if (file === null) return null;
    let change = "overwritten";
    try {
      this.inode ??= (await file.stat()).ino;
      const { ino, size } = await stat(path);
      if (ino === (this.inode ?? ino) && size === this.length) return null;
    } catch (error) {
      if (errorCode(error) !== "ENOENT") return null;
      change = "deleted or moved";
    }
    this.wasChangedOutside = true;
    return `${path} was ${change} while the node was running`;
  }

  // The following methods replace the log file.

  async replace(parts: Iterable<Uint8Array>): Promise<void> {
    if (this.wasChangedOutside) {
      // The lock and the file that reserves disk space may have been removed too, so create both again.
      this.wasChangedOutside = false;
      this.spare = new ReservedSpace(this.computer, join(this.folder, "spare"));
      const held = this.lock;
      this.lock = null;
      await held?.release();
    }
    await makeFolder(this.computer, this.folder);
    await this.ensureLocked();
    await this.install(await this.computer.open(this.freshPath, "w+"), 0, parts);
  }

  /** Writes a new file while appends continue, and then queues the switch to it. */
  async compact(parts: Iterable<Uint8Array>, queue: ExclusiveJobs): Promise<void> {
    const appended: Uint8Array[] = [];
    await queue.runAlone(async () => {
      await this.opened();
      this.tail = appended;
    });
    const fresh = await this.computer.open(this.freshPath, "w+");
    let freshLength = 0;
    try {
      for (const part of joined(parts, this.bytesPerPart)) {
        if (queue.isClosed) break;
        await this.writePart(fresh, freshLength, part);
        freshLength += part.length;
      }
      await fresh.sync();
      if (queue.isClosed) throw new DiskError("disk-failed", `${this.path} was closed`);
    } catch (error) {
      await this.discard(fresh);
      throw error;
    }
    await queue.runAlone(() => this.install(fresh, freshLength, appended));
  }

  private writePart(fresh: OpenFile, offset: number, part: Uint8Array): Promise<void> {
    return this.spare.lendTo("rewrite", part.length, async (isRetry) => {
      const written = isRetry ? (await fresh.stat()).size - offset : 0;
      await fresh.writeFile(part.subarray(written));
    });
  }

  private async discard(fresh: OpenFile): Promise<void> {
    await fresh.close();
    await this.computer.rm(this.freshPath, { force: true });
    await this.spare.restore();
    // If the disk filled up before any space was reserved, reserve its last free bytes so that deletions can
    // still be logged.
    await this.spare.growTo(BASE_BYTES);
    await this.spare.claim();
  }

  /** Writes the last parts to the new file, syncs it, and renames it over the old one. */
  private async install(fresh: OpenFile, lengthSoFar: number, parts: Iterable<Uint8Array>): Promise<void> {
    let freshLength = lengthSoFar;
    try {
      for (const part of joined(parts, this.bytesPerPart)) {
        await this.writePart(fresh, freshLength, part);
        freshLength += part.length;
      }
      await fresh.sync();
      await this.computer.rename(this.freshPath, this.path);
    } catch (error) {
      await this.discard(fresh);
      throw error;
    }
    const old = this.file;
    this.file = fresh;
    this.inode = undefined;
    this.isNameSynced = false;
    this.length = freshLength;
    // The rename is durable only once the folder has been synced.
    await failingAsBroken(async () => {
      await old?.close();
      await this.syncName();
    });
    await ((await this.spare.growTo(BASE_BYTES)) ? this.spare.claim() : this.spare.restore());
  }
}

/** Concatenates small parts into chunks of at least `bytesPerPart` bytes. */
function* joined(parts: Iterable<Uint8Array>, bytesPerPart: number): Generator<Uint8Array> {
  let waiting: Uint8Array[] = [];
  let size = 0;
  for (const part of parts) {
    waiting.push(part);
    size += part.length;
    if (size < bytesPerPart) continue;
    yield Buffer.concat(waiting);
    waiting = [];
    size = 0;
  }
  if (size > 0) yield Buffer.concat(waiting);
}

/**
 * Reports any error of `run` as `disk-failed`, never as `disk-full`, because the file's state is unknown
 * afterwards.
 */
async function failingAsBroken(run: () => Promise<void>): Promise<void> {
  try {
    await run();
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    throw new DiskError("disk-failed", reason, { cause: error });
  }
}
