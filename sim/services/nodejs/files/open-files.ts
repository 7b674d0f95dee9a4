/** The file descriptor table of a simulated program. */
import { memoized } from "../../../engine/kernel/collections.ts";
import type { DiskPort } from "../../../engine/world/disks/disk-port.ts";
import { type Entry, Folder } from "../../../engine/world/disks/file-tree.ts";
import { type Attributes, StoredFile } from "../../../engine/world/disks/stored-file.ts";
import { createCapture } from "../assertions/antithesis.ts";
import { activeWiretap } from "../net/wiretap.ts";
import type { ProgramInstance } from "../program-instance.ts";
import { CaptureFile, Device } from "./devices.ts";
import { fileError, type FileProblem } from "./file-error.ts";
import { namesFolder, type TreeWalk } from "./tree-walk.ts";
import { fsConstants } from "../host/constants.ts";

const { O_RDONLY, O_WRONLY, O_RDWR, O_CREAT, O_EXCL, O_TRUNC, O_APPEND, O_DIRECTORY, O_SYNC, O_DSYNC } =
  fsConstants;

/** The first file descriptor given to programs. Node itself uses the lower ones. */
const FIRST = 20;

const DAY_MS = 86_400_000;

interface OpenFile {
  readonly entry: Entry;
  readonly flags: number;
  position: number;
}

export interface OpenFiles {
  open(path: string, flags: number, mode: number): number;
  /** @throws EBADF if the file descriptor is not open */
  entryOf(fd: number, syscall: string): Entry;
  /** @param position null for the current file position */
  read(fd: number, into: Uint8Array, position: number | null): number;
  write(fd: number, bytes: Uint8Array, position: number | null): number;
  /** Whether the file was opened with `O_SYNC` or `O_DSYNC`. */
  syncsWrites(fd: number): boolean;
  truncate(fd: number, length: number): void;
  close(fd: number): void;
}

/** The threads of a process share their file descriptors. */
const tables = new WeakMap<ProgramInstance, Map<number, OpenFile>>();

export function createOpenFiles(instance: ProgramInstance, { tree, find }: TreeWalk): OpenFiles {
  const { disk, timers } = instance.machine;
  activeWiretap()?.files(instance.machine.id, tree);
  const opened = memoized(tables, instance.mainThread, () => new Map());
  /** The dummy file behind file descriptors 0 to 2, for calls such as `fstat`. */
  let standard: Entry | null = null;
  let capture: ((bytes: Uint8Array) => void) | undefined;

  function get(fd: number, syscall: string): OpenFile {
    const file = opened.get(fd);
    if (file === undefined) throw fileError("EBADF", syscall);
    return file;
  }

  function fileFor(fd: number, syscall: string): OpenFile & { readonly entry: StoredFile } {
    const { entry, flags } = get(fd, syscall);
    const isWriting = syscall !== "read";
    const accessMode = flags & (O_WRONLY | O_RDWR);
    const isAllowed = isWriting ? accessMode !== O_RDONLY : accessMode !== O_WRONLY;
    if (!(entry instanceof StoredFile)) throw fileError(isWriting ? "EBADF" : "EISDIR", syscall);
    if (!isAllowed) throw fileError(syscall === "ftruncate" ? "EINVAL" : "EBADF", syscall);
    return opened.get(fd) as OpenFile & { readonly entry: StoredFile };
  }

  function findOrCreate(path: string, flags: number, mode: number): Entry | FileProblem {
    const place = find(path);
    if (typeof place === "string") return place;
    const { folder, name, entry } = place;
    const isWriting = (flags & (O_WRONLY | O_RDWR)) !== O_RDONLY;
    if (entry === null) {
      if ((flags & O_CREAT) === 0) return "ENOENT";
      if (namesFolder(path)) return "EISDIR";
      const nowMs = timers.now().wallMs;
      const created = new StoredFile(tree.attributes(mode & ~instance.umask, nowMs));
      tree.change([{ folder, name, entry: created }]);
      folder.attributes.modifiedMs = nowMs;
      return created;
    }
    if ((flags & O_CREAT) !== 0 && (flags & O_EXCL) !== 0) return "EEXIST";
    if (entry instanceof Folder) return isWriting ? "EISDIR" : entry;
    if ((flags & O_DIRECTORY) !== 0) return "ENOTDIR";
    if (isWriting && (flags & O_TRUNC) !== 0 && !(entry instanceof Device)) {
      // Truncating an empty file needs no disk write, and only updates its modification time.
      if (entry.length > 0) resize(entry, 0);
      else tree.modify(entry, { modifiedMs: timers.now().wallMs });
    }
    return entry;
  }

  function resize(file: StoredFile, length: number): void {
    if (length > file.length) reserveSpace(disk, length - file.length, "ftruncate");
    file.truncate(length, tree.nowUs);
    tree.modify(file, { modifiedMs: timers.now().wallMs });
  }

  return {
    open(path, flags, mode) {
      const entry = findOrCreate(path, flags, mode);
      if (typeof entry === "string") throw fileError(entry, "open", path);
      let fd = FIRST;
      while (opened.has(fd)) fd++;
      opened.set(fd, { entry, flags, position: 0 });
      return fd;
    },
    entryOf(fd, syscall) {
      if (fd < 0 || fd > 2) return get(fd, syscall).entry;
      return (standard ??= new StoredFile(tree.attributes(0o600, timers.now().wallMs)));
    },
    read(fd, into, position) {
      const file = fileFor(fd, "read");
      const bytes =
        file.entry instanceof Device
          ? file.entry.source(into.length, () => instance.machine.random())
          : file.entry.read(position ?? file.position, into.length);
      into.set(bytes);
      noteReading(file.entry.attributes, timers.now().wallMs);
      if (position === null) file.position += bytes.length;
      return bytes.length;
    },
    write(fd, bytes, position) {
      const file = fileFor(fd, "write");
      const { entry, flags } = file;
      if (entry instanceof CaptureFile) (capture ??= createCapture(instance.reporter))(bytes);
      if (entry instanceof Device) return bytes.length;
      const at = (flags & O_APPEND) !== 0 ? entry.length : (position ?? file.position);
      const grown = at + bytes.length - entry.length;
      if (grown > 0) reserveSpace(disk, grown, "write");
      tree.write(entry, at, bytes);
      tree.modify(entry, { modifiedMs: timers.now().wallMs });
      if (position === null) file.position = at + bytes.length;
      return bytes.length;
    },
    syncsWrites: (fd) => tree.isStrict && (get(fd, "write").flags & (O_SYNC | O_DSYNC)) !== 0,
    truncate: (fd, length) => resize(fileFor(fd, "ftruncate").entry, Math.max(0, length)),
    close(fd) {
      get(fd, "close");
      opened.delete(fd);
    },
  };
}

/**
 * Like Linux with `relatime`, updates the access time only on the first read after a change, or once a day.
 */
function noteReading(attributes: Attributes, nowMs: number): void {
  const { accessedMs, modifiedMs } = attributes;
  if (accessedMs <= modifiedMs || nowMs - accessedMs >= DAY_MS) attributes.accessedMs = nowMs;
}

function reserveSpace(disk: DiskPort, bytes: number, syscall: string): void {
  try {
    disk.takeRoom(bytes);
  } catch {
    throw fileError("ENOSPC", syscall);
  }
}
