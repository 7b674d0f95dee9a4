/**
 * SQLite's files, clock and randomness on a simulated machine. `sqlite-vfs.c` forwards each operation here.
 * It writes and syncs what SQLite's own file system for Unix does, so a crash loses what the pragmas
 * `journal_mode` and `synchronous` allow.
 */
import type crypto from "node:crypto";
import { dirname, resolve } from "node:path/posix";
import { memoized } from "../../../engine/kernel/collections.ts";
import { activeWiretap } from "../net/wiretap.ts";
import { fsOf, type ProgramInstance, rootOf } from "../program-instance.ts";
import { createAtomics } from "../workers/atomics.ts";
import { FileLocks } from "./locks.ts";
import { fsConstants } from "../host/constants.ts";

/** SQLite's result codes, negated. */
const [BUSY, IOERR, FULL, CANTOPEN, SHORT_READ] = [-5, -10, -13, -14, -522];
const OPEN = { readWrite: 0x2, create: 0x4, deleteOnClose: 0x8, exclusive: 0x10, journals: 0x8_4800 };
const INDEX_EXCLUSIVE = 8;
/** The Unix epoch in Julian day milliseconds, which is SQLite's time format. */
const UNIX_EPOCH_MS = 210_866_760_000_000;

type Result = number | Buffer | void;
type Operations<Subject> = Readonly<
  Record<string, (subject: Subject, a: number, b: number, bytes: Buffer) => Result>
>;

interface OpenFile {
  readonly instance: ProgramInstance;
  readonly path: string;
  readonly fd: number;
  readonly locks: FileLocks;
  /**
   * The folder of a newly created SQLite journal file. The folder is synced together with the file's first
   * sync.
   */
  unsyncedFolder: string | null;
}

const pathIn = (bytes: Buffer): string => bytes.toString().split("\0", 1)[0] as string;

function syncFolder(instance: ProgramInstance, folder: string): void {
  const { openSync, fsyncSync, closeSync } = fsOf(instance);
  const fd = openSync(folder, "r");
  fsyncSync(fd);
  closeSync(fd);
}

const ON_FILE: Operations<OpenFile> = {
  read: ({ instance, fd }, at, _, bytes) =>
    fsOf(instance).readSync(fd, bytes.fill(0), 0, bytes.length, at) < bytes.length ? SHORT_READ : 0,
  write: ({ instance, fd }, at, _, bytes) => fsOf(instance).writeSync(fd, bytes, 0, bytes.length, at),
  truncate: ({ instance, fd }, length) => fsOf(instance).ftruncateSync(fd, length),
  size: ({ instance, fd }) => fsOf(instance).fstatSync(fd).size,
  sync(file) {
    fsOf(file.instance).fsyncSync(file.fd);
    if (file.unsyncedFolder !== null) syncFolder(file.instance, file.unsyncedFolder);
    file.unsyncedFolder = null;
  },
  close({ instance, fd, locks }) {
    locks.release();
    fsOf(instance).closeSync(fd);
  },
  lock: ({ locks }, level) => (locks.lock(level) ? 0 : BUSY),
  unlock: ({ locks }, level) => locks.unlock(level),
  isReserved: ({ locks }) => Number(locks.isReserved),
  mapIndex: ({ locks }, region, length) => locks.mapIndex(region, length),
  unmapIndex: ({ locks }) => locks.unmapIndex(),
  lockIndex: ({ locks }, slots, flags) =>
    locks.lockIndex(slots, (flags & INDEX_EXCLUSIVE) !== 0) ? 0 : BUSY,
  unlockIndex: ({ locks }, slots) => locks.unlockIndex(slots),
};

const ON_MACHINE: Operations<ProgramInstance> = {
  resolve({ folder }, _a, _b, bytes) {
    const path = Buffer.from(`${resolve(folder, pathIn(bytes))}\0`);
    return path.length > bytes.length ? CANTOPEN : path.copy(bytes);
  },
  exists(instance, _a, _b, bytes) {
    const stats = fsOf(instance).statSync(pathIn(bytes), { throwIfNoEntry: false });
    return Number(stats !== undefined && (stats.size > 0 || !stats.isFile()));
  },
  delete(instance, isSynced, _, bytes) {
    fsOf(instance).rmSync(pathIn(bytes), { force: true });
    if (isSynced) syncFolder(instance, dirname(pathIn(bytes)));
  },
  sleep(instance, us) {
    (createAtomics(instance) as Atomics).wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, us / 1000);
  },
  now: ({ watch }) => UNIX_EPOCH_MS + Math.floor(watch.look().wallMs),
  random: (instance, _a, _b, bytes) =>
    void (instance.builtIn("crypto") as typeof crypto).randomFillSync(bytes),
};

export class Vfs {
  private readonly files = new Map<number, OpenFile>();
  /** The locks on each file, keyed by the machine's top-level program and then by inode. */
  private readonly locks = new WeakMap<ProgramInstance, Record<number, Set<FileLocks>>>();
  /** The databases whose open transaction has already written to the database file or its journal. */
  private readonly written = new WeakSet<OpenFile>();
  private lastId = 0;

  private open(instance: ProgramInstance, path: string, flags: number): number {
    const { openSync, fstatSync, unlinkSync } = fsOf(instance);
    const has = (flag: number): boolean => (flags & flag) !== 0;
    const { O_RDWR, O_CREAT, O_EXCL } = fsConstants;
    const mode =
      (has(OPEN.readWrite) ? O_RDWR : 0) |
      (has(OPEN.create) ? O_CREAT : 0) |
      (has(OPEN.exclusive) ? O_EXCL : 0);
    const fd = openSync(path, mode, 0o644);
    if (has(OPEN.deleteOnClose)) unlinkSync(path);
    const ofMachine = memoized(this.locks, rootOf(instance), () => ({}));
    const locks = new FileLocks((ofMachine[fstatSync(fd).ino] ??= new Set()));
    const unsyncedFolder = has(OPEN.create) && has(OPEN.journals) ? dirname(path) : null;
    this.files.set(++this.lastId, { instance, path, fd, locks, unsyncedFolder });
    return this.lastId;
  }

  /**
   * Lets the fault search inject a failure at a SQLite transaction's first write. Returns true if the write
   * must fail.
   */
  private isFaultInjected(file: OpenFile, name: string): boolean {
    if (!file.locks.isWriter) this.written.delete(file);
    const writes = activeWiretap()?.writes;
    if (name !== "write" || !writes) return false;
    const { instance } = file;
    const database = [...this.files.values()].find(
      (each) => each.instance === instance && each.locks.isWriter && file.path.startsWith(each.path),
    );
    if (database === undefined || this.written.has(database)) return false;
    this.written.add(database);
    return writes(instance, { verb: "transaction", paths: [database.path] }) || instance.isOver;
  }

  /**
   * @param id the id of an open file, or 0 for an operation that needs no open file and runs on the machine
   * of `caller`
   */
  perform(
    caller: ProgramInstance | null,
    name: string,
    id: number,
    a: number,
    b: number,
    bytes: Buffer,
  ): number | Buffer {
    const file = this.files.get(id);
    const instance = id === 0 ? caller : file?.instance;
    if (name === "close") this.files.delete(id);
    // Fail all I/O of a crashed program. Closing its connections to free memory must not roll back or
    // checkpoint anything.
    if (instance?.isOver !== false) return IOERR;
    try {
      if (name === "open") return this.open(instance, pathIn(bytes) || "/tmp/sqlite-temporary", a);
      if (file !== undefined && this.isFaultInjected(file, name)) return FULL;
      return (file ? ON_FILE[name]?.(file, a, b, bytes) : ON_MACHINE[name]?.(instance, a, b, bytes)) ?? 0;
    } catch (error) {
      if (name === "open") return CANTOPEN;
      return (error as NodeJS.ErrnoException).code === "ENOSPC" ? FULL : IOERR;
    }
  }

  /** Releases the locks of a process or thread that has ended. */
  release(instance: ProgramInstance): void {
    for (const file of this.files.values()) if (file.instance === instance) file.locks.release();
  }
}
