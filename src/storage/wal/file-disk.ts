/**
 * A `Disk` that stores the file `log` in a dedicated folder. Only one process may use the folder at a time. Within a process, a
 * second disk on the same folder closes the first.
 *
 * Queued appends and syncs are merged into one write and one `fdatasync` (group commit), so under load all writes that arrive
 * during one sync share the next.
 */
import { join, resolve as absolutePath } from "node:path";
import { InvalidArgumentError } from "../../base/errors.ts";
import { describe } from "../../base/names.ts";
import { SIZES } from "../../base/sizes.ts";
import { COMPUTER, type Computer, type OpenFile } from "./file-system.ts";
import { keepDamagedFile } from "./damaged-file.ts";
import { type AppendPurpose, type Disk, DiskError, type DiskReserve, UnopenedError } from "./disk.ts";
import { errorCode } from "./error-code.ts";
import { FolderInUseError, type FolderLock, lockFolder } from "./folder-lock.ts";
import { isNoRoom, makeFolder, syncFolder } from "./folders.ts";
import { BASE_BYTES, ReservedSpace } from "./reserved-space.ts";

export interface FileDisk extends Disk {
  /** Waits for all queued calls, and then closes the file. Later calls are rejected. */
  close(): Promise<void>;
}

interface Job {
  /** Consecutive appends and syncs are batched, while an `other` job runs alone. */
  readonly kind: "append" | "sync" | "other";
  readonly bytes: Uint8Array;
  readonly run: () => Promise<void>;
  readonly purposeOf: (() => AppendPurpose | null) | undefined;
  readonly resolve: () => void;
  readonly reject: (error: unknown) => void;
}

interface AppendRun {
  readonly purpose: AppendPurpose | null;
  readonly members: Job[];
}

/** The error codes with which opening a file can fail although its contents are intact. */
const NOT_NOW: ReadonlySet<string> = new Set(["EACCES", "EPERM", "EROFS", "EBUSY", "EMFILE", "ENFILE"]);

/** The reserve grows in steps of this size, so that appends can run in between. */
const RESERVE_STEP_BYTES = 1_048_576;

const NO_BYTES = new Uint8Array(0);

/** @param folder the folder for the log, which is created with its parents if it is missing */
export function createFileDisk(folder: string): FileDisk {
  return createFileDiskOn(COMPUTER, folder);
}

export function createFileDiskOn(computer: Computer, folder: string): FileDisk {
  // Make the path absolute, so that the log does not move if the process changes its working directory.
  const fixed = typeof folder === "string" && folder !== "" ? absolutePath(folder) : folder;
  return createDiskOn(computer, fixed, SIZES.journalBytesPerPart);
}

/** @param bytesPerPart the size of each write when the file is replaced */
export function createDiskOn(computer: Computer, folder: string, bytesPerPart: number): FileDisk {
  if (typeof folder !== "string" || folder === "") {
    throw new InvalidArgumentError(
      "invalid-options",
      `expected the path of a folder, got ${describe(folder)}`,
    );
  }
  const path = join(folder, "log");
  const freshPath = join(folder, "log.new");
  let spare = new ReservedSpace(computer, join(folder, "spare"));
  let file: OpenFile | null = null;
  /** The length of the file's valid contents, which is where the next append goes. */
  let length = 0;
  /** Whether this process created the file. A file from an earlier process is never empty unless it was truncated. */
  let isMade = false;
  /** Whether this process has synced the folder since the file was created or renamed. */
  let isNameSafe = false;
  let jobs: Job[] = [];
  let isBusy = false;
  let closed: Promise<void> | null = null;
  let lock: FolderLock | null = null;
  /** The bytes appended since the running background compaction began, or null if none is running. */
  let tail: Uint8Array[] | null = null;
  /** Settles when the running background compaction no longer needs the folder. */
  let compacting: Promise<unknown> | null = null;

  function ask(
    kind: Job["kind"],
    bytes: Uint8Array = NO_BYTES,
    run: () => Promise<void> = async () => {},
    purposeOf?: Job["purposeOf"],
  ): Promise<void> {
    if (closed !== null) return Promise.reject(new DiskError("disk-failed", `${path} was closed`));
    return new Promise((resolve, reject) => {
      jobs.push({ kind, bytes, run, purposeOf, resolve, reject });
      if (!isBusy) void work();
    });
  }

  async function work(): Promise<void> {
    isBusy = true;
    while (jobs.length > 0) {
      const otherAt = jobs.findIndex(({ kind }) => kind === "other");
      const together = otherAt < 0 ? jobs : jobs.slice(0, Math.max(1, otherAt));
      jobs = jobs.slice(together.length);
      await (otherAt === 0 ? settle(together, (together[0] as Job).run) : carryOut(together));
    }
    isBusy = false;
  }

  async function carryOut(together: readonly Job[]): Promise<void> {
    const appends = together.filter(({ kind }) => kind === "append");
    const syncs = together.filter(({ kind }) => kind === "sync");
    if (appends.length > 0) await appendAll(appends);
    if (syncs.length > 0) await settle(syncs, syncFile);
  }

  async function appendAll(appends: readonly Job[]): Promise<void> {
    try {
      if (spare.hasLent && appends.some((job) => purposeFor(job) === null)) await repayReserve();
      await write(Buffer.concat(appends.map(({ bytes }) => bytes)));
    } catch (error) {
      const problem = explain(error);
      if (problem.code === "disk-full" && (await spare.makeWayForDamagedLogs())) return appendAll(appends);
      return appendFromReserve(appends, problem);
    }
    for (const { resolve } of appends) resolve();
  }

  /** Refills the reserve before new data is appended, which would otherwise take the space meant for deletions or a compaction. */
  async function repayReserve(): Promise<void> {
    if (tail === null) await spare.restore();
    if (spare.hasLent) throw new DiskError("disk-full", `${path}: no space left besides the reserve`);
  }

  /** Retries failed appends with the reserve. Rejects those that may not use it, and all of them if the disk has failed. */
  async function appendFromReserve(appends: readonly Job[], firstProblem: DiskError): Promise<void> {
    let problem = firstProblem;
    for (const { purpose, members } of runsOf(appends)) {
      try {
        if (problem.code !== "disk-full" || purpose === null) throw problem;
        const bytes = Buffer.concat(members.map((job) => job.bytes));
        await spare.lendTo(purpose, bytes.length, () => write(bytes));
        for (const { resolve } of members) resolve();
      } catch (error) {
        problem = explain(error);
        for (const { reject } of members) reject(problem);
      }
    }
  }

  /** Runs work in the job queue, between two writes. Resolves to false if the work fails or the disk is closed. */
  async function inTurn(run: () => Promise<boolean>): Promise<boolean> {
    let result = false;
    await ask("other", NO_BYTES, async () => void (result = await run())).catch(() => {});
    return result;
  }

  const resizeReserve: DiskReserve["resize"] = async ({ bytes, bytesMin }) => {
    const wanted = BASE_BYTES + bytes;
    // Resolves to whether another step is needed.
    const step = async (): Promise<boolean> => {
      if (tail !== null && spare.hasLent) return false;
      const hasGrown = await spare.growTo(Math.min(wanted, spare.bytes + RESERVE_STEP_BYTES));
      if (hasGrown && spare.bytes < wanted) return true;
      // A reserve that is too small for a compaction would only take space from the log.
      await (spare.bytes >= Math.max(BASE_BYTES, bytesMin) ? spare.claim(wanted) : spare.restore());
      return false;
    };
    while (await inTurn(step));
    return spare.bytes >= bytesMin;
  };

  async function syncFile(): Promise<void> {
    try {
      await (await opened()).datasync();
    } catch (error) {
      refuseWaiting(explain(error));
      throw error;
    }
    // An earlier process may have died between a rename and the folder sync. A power cut would then restore the old file.
    if (!isNameSafe) await syncName();
  }

  /**
   * Rejects the queued appends and syncs after a failed sync. Its data may be lost, and bytes after that hole would look like
   * damage.
   */
  function refuseWaiting(problem: DiskError): void {
    const otherAt = jobs.findIndex(({ kind }) => kind === "other");
    for (const { reject } of jobs.splice(0, otherAt < 0 ? jobs.length : otherAt)) reject(problem);
  }

  async function syncName(): Promise<void> {
    await syncFolder(computer, folder);
    isNameSafe = true;
  }

  async function settle(waiting: readonly Job[], run: () => Promise<void>): Promise<void> {
    try {
      await run();
    } catch (error) {
      const problem = explain(error);
      for (const { reject } of waiting) reject(problem);
      return;
    }
    for (const { resolve } of waiting) resolve();
  }

  function explain(error: unknown): DiskError {
    if (error instanceof DiskError) return error;
    const code = isNoRoom(error) ? "disk-full" : "disk-failed";
    const reason = error instanceof Error ? error.message : String(error);
    return new DiskError(code, `${path}: ${reason}`, { cause: error });
  }

  /** Appends either all of the bytes or none of them. */
  async function write(bytes: Uint8Array): Promise<void> {
    const handle = await opened();
    let written = 0;
    try {
      while (written < bytes.length) {
        const { bytesWritten } = await handle.write(bytes, written, bytes.length - written, length + written);
        written += bytesWritten;
      }
    } catch (error) {
      // Remove a partial entry, because it would make all later entries unreadable.
      if (written > 0) await mustWork(() => handle.truncate(length));
      throw error;
    }
    length += written;
    tail?.push(bytes);
  }

  async function own(): Promise<void> {
    lock ??= await lockFolder(computer, folder, close);
  }

  function close(): Promise<void> {
    closed ??= ask("other", NO_BYTES, async () => {
      if (compacting !== null) await compacting;
      await file?.close();
      file = null;
      await lock?.release();
      lock = null;
    });
    return closed;
  }

  /** Returns the open log file, and creates it if it does not exist. */
  async function opened(): Promise<OpenFile> {
    if (file !== null) return file;
    const existing = await openExisting();
    if (existing !== null) return existing;
    await makeFolder(computer, folder);
    await own();
    file = await computer.open(path, "w+");
    length = 0;
    isMade = true;
    await syncName();
    return file;
  }

  async function openExisting(): Promise<OpenFile | null> {
    if (file !== null) return file;
    let found: OpenFile;
    try {
      await own();
      found = await computer.open(path, "r+");
    } catch (error) {
      if (errorCode(error) === "ENOENT") return null;
      const mayBeWhole = error instanceof FolderInUseError || NOT_NOW.has(errorCode(error));
      throw mayBeWhole ? new UnopenedError("disk-failed", explain(error).message, { cause: error }) : error;
    }
    try {
      length = (await found.stat()).size;
    } catch (error) {
      await found.close();
      throw error;
    }
    file = found;
    return file;
  }

  async function replace(parts: Iterable<Uint8Array>): Promise<void> {
    await makeFolder(computer, folder);
    await own();
    await install(await computer.open(freshPath, "w+"), 0, parts);
  }

  async function compact(parts: Iterable<Uint8Array>): Promise<void> {
    const appended: Uint8Array[] = [];
    await ask("other", NO_BYTES, async () => {
      await opened();
      tail = appended;
    });
    const fresh = await computer.open(freshPath, "w+");
    let freshLength = 0;
    try {
      for (const part of joined(parts, bytesPerPart)) {
        if (closed !== null) break;
        await writePart(fresh, freshLength, part);
        freshLength += part.length;
      }
      await fresh.sync();
      if (closed !== null) throw new DiskError("disk-failed", `${path} was closed`);
    } catch (error) {
      await discard(fresh);
      throw error;
    }
    await ask("other", NO_BYTES, () => install(fresh, freshLength, appended));
  }

  function writePart(fresh: OpenFile, offset: number, part: Uint8Array): Promise<void> {
    return spare.lendTo("rewrite", part.length, async (isRetry) => {
      const written = isRetry ? (await fresh.stat()).size - offset : 0;
      await fresh.writeFile(part.subarray(written));
    });
  }

  async function discard(fresh: OpenFile): Promise<void> {
    await fresh.close();
    await computer.rm(freshPath, { force: true });
    await spare.restore();
    // On a disk that filled up without a reserve, the last free bytes are saved for deletions.
    await spare.growTo(BASE_BYTES);
    await spare.claim();
  }

  /** Writes the last parts to the new file, syncs it, and renames it over the old one. */
  async function install(fresh: OpenFile, lengthSoFar: number, parts: Iterable<Uint8Array>): Promise<void> {
    let freshLength = lengthSoFar;
    try {
      for (const part of joined(parts, bytesPerPart)) {
        await writePart(fresh, freshLength, part);
        freshLength += part.length;
      }
      await fresh.sync();
      await computer.rename(freshPath, path);
    } catch (error) {
      await discard(fresh);
      throw error;
    }
    const old = file;
    file = fresh;
    isNameSafe = false;
    length = freshLength;
    // The rename is durable only once the folder has been synced.
    await mustWork(async () => {
      await old?.close();
      await syncName();
    });
    await ((await spare.growTo(BASE_BYTES)) ? spare.claim() : spare.restore());
  }

  async function findOutsideChange(): Promise<string | null> {
    let change: string | null = null;
    await inTurn(async () => {
      change = file === null ? null : await outsideChangeOf(computer, path, file, length);
      if (change === null) return false;
      // The reserve and the lock may be gone too. `replace` creates both again.
      spare = new ReservedSpace(computer, join(folder, "spare"));
      const held = lock;
      lock = null;
      await held?.release();
      return true;
    });
    return change;
  }

  async function readAt(offset: number, bytesMax: number): Promise<Uint8Array> {
    const handle = await openExisting();
    if (handle === null) return NO_BYTES;
    if (length === 0 && !isMade) {
      throw new DiskError("disk-failed", `${path} had data but is now empty: something else truncated it`);
    }
    const buffer = new Uint8Array(Math.max(0, Math.min(bytesMax, length - offset)));
    let filled = 0;
    while (filled < buffer.length) {
      const { bytesRead } = await handle.read(buffer, filled, buffer.length - filled, offset + filled);
      if (bytesRead === 0) break;
      filled += bytesRead;
    }
    return buffer.subarray(0, filled);
  }

  return {
    async read(offset, bytesMax) {
      let found: Uint8Array = NO_BYTES;
      await ask("other", NO_BYTES, async () => {
        found = await readAt(offset, bytesMax);
      });
      return found;
    },
    append: (bytes, purposeOf) => ask("append", bytes, undefined, purposeOf),
    appendFirst: (bytes) => ask("append", bytes, undefined, () => "state"),
    reserve: { resize: resizeReserve, hasSpaceFor: (bytes) => inTurn(() => spare.probe(bytes)) },
    truncate: (kept) =>
      ask("other", NO_BYTES, async () => {
        await (await opened()).truncate(kept);
        length = kept;
        await syncFile();
      }),
    async keepDamaged() {
      let keptPath: string | null = null;
      await ask("other", NO_BYTES, async () => {
        keptPath = await keepDamagedFile(computer, path);
        await syncName();
      });
      return keptPath;
    },
    ...(computer.isShared === true && { findOutsideChange }),
    sync: () => ask("sync"),
    replace: (parts) => ask("other", NO_BYTES, () => replace(parts)),
    async compact(parts) {
      const work = compact(parts);
      compacting = work.catch(() => {});
      try {
        await work;
      } catch (error) {
        throw explain(error);
      } finally {
        tail = null;
        compacting = null;
      }
    },
    close,
  };
}

async function outsideChangeOf(
  computer: Computer,
  path: string,
  file: OpenFile,
  length: number,
): Promise<string | null> {
  try {
    const [named, open] = [await computer.stat(path), await file.stat()];
    const isSame = named.ino === (open.ino ?? named.ino) && open.size === length;
    return isSame ? null : `${path} was overwritten while the node was running`;
  } catch (error) {
    return errorCode(error) === "ENOENT" ? `${path} was deleted or moved while the node was running` : null;
  }
}

function purposeFor({ purposeOf }: Job): AppendPurpose | null {
  return purposeOf?.() ?? null;
}

/** Groups consecutive appends that have the same purpose. */
function runsOf(appends: readonly Job[]): readonly AppendRun[] {
  const runs: AppendRun[] = [];
  for (const job of appends) {
    const [purpose, last] = [purposeFor(job), runs.at(-1)];
    if (last?.purpose === purpose) last.members.push(job);
    else runs.push({ purpose, members: [job] });
  }
  return runs;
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

/** Reports any error of `run` as `disk-failed`, never as `disk-full`, because the file's state is unknown afterwards. */
async function mustWork(run: () => Promise<void>): Promise<void> {
  try {
    await run();
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    throw new DiskError("disk-failed", reason, { cause: error });
  }
}
