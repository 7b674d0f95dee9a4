/**
 * Simulates the file and Unix socket calls that the cache's write-ahead logs and snapshots use. The files
 * live on the machine's simulated disk, so a crash leaves what a real one would.
 */
import type { Computer, OpenFile } from "../../../src/storage/wal/file-system.ts";
import type { DiskPort } from "../../engine/world/disks/disk-port.ts";
import { type Entry, FileTree, Folder, GONE } from "../../engine/world/disks/file-tree.ts";
import { StoredFile } from "../../engine/world/disks/stored-file.ts";

/**
 * The block size. A full disk still accepts bytes that fit in a file's last block. Longer reads and writes
 * are split into blocks.
 */
const BLOCK_BYTES = 512;
const MODE = 0o644;

const PROBLEMS = {
  ENOENT: "no such file or directory",
  EEXIST: "file already exists",
  EISDIR: "illegal operation on a directory",
  EINVAL: "invalid argument",
  EBADF: "bad file descriptor",
  EIO: "i/o error",
  ENOSPC: "no space left on device",
  EADDRINUSE: "address already in use",
  ECONNREFUSED: "connection refused",
} as const;

function problem(code: keyof typeof PROBLEMS, path = ""): Error {
  return Object.assign(new Error(`${code}: ${PROBLEMS[code]}, '${path}'`), { code });
}

/** A symbolic link to another file in the same folder. */
class Link extends StoredFile {
  target = "";

  override copy(): Link {
    return Object.assign(new Link({ ...this.attributes }), { target: this.target });
  }
}

/** A Unix socket file, which remains after its listening process has died. */
class SocketFile extends StoredFile {
  isListening: () => boolean = () => false;
}

type Work = (...args: readonly unknown[]) => unknown;

interface Place {
  readonly folder: Folder;
  readonly name: string;
  readonly entry: Entry | null;
}

export interface SimulatedComputer extends Computer {
  /**
   * Returns how many files and folders the process has open. A real process is limited to about a thousand.
   */
  countOpen(): number;
  /** Kills the process. Its later calls have no effect and never complete. */
  cutOff(): void;
}

/** Splits a path into its components. Also accepts Windows drive letters and backslashes. */
function namesIn(path: string): string[] {
  return path
    .replace(/^[a-z]:/i, "")
    .split(/[/\\]/)
    .filter((name) => name !== "" && name !== ".");
}

type OwnDisk = Pick<DiskPort, "files" | "sync" | "takeRoom">;

/**
 * Creates one process's view of the computer.
 *
 * @param callsMax the most calls allowed at one instant. More indicate an infinite loop, and throw.
 */
export function createSimulatedComputer(
  disk: OwnDisk,
  callsMax = Number.POSITIVE_INFINITY,
): SimulatedComputer {
  const owner = new SimulatedProcess(disk, callsMax);
  return {
    ...owner.whileAlive({
      ...fileCalls(owner),
      ...lookupCalls(owner),
      ...directoryCalls(owner),
      ...socketCalls(owner),
    }),
    countOpen: () => owner.openCount,
    drawDigits: () => owner.newAttributes().number.toString(16).padStart(8, "0"),
    holders: new Map(),
    cutOff() {
      owner.isOver = true;
    },
  };
}

/** Creates a computer whose files are on no machine's disk, so syncs are instant and space is unlimited. */
export function computerOf(files = new FileTree(() => 0)): SimulatedComputer {
  return createSimulatedComputer({ files, sync: async () => {}, takeRoom() {} });
}

class DiskSpace {
  private readonly disk: OwnDisk;
  /** Space that a deletion has just freed on a full disk. Other programs take it as soon as time advances. */
  private free = { atUs: 0, bytes: 0 };

  constructor(disk: OwnDisk) {
    this.disk = disk;
  }

  noteDeleted(entry: Entry | null): void {
    if (entry instanceof StoredFile) this.free = { atUs: this.disk.files.nowUs, bytes: entry.length };
  }

  noteTruncated(bytes: number): void {
    this.free = { atUs: this.disk.files.nowUs, bytes: this.freedNow() + bytes };
  }

  /**
   * Reserves space for a write, and returns the offset, at most `end`, up to which the file may be written.
   */
  reserve(file: StoredFile, end: number, path: string): number {
    const wanted = Math.min(end, file.length + BLOCK_BYTES);
    const bytes = wanted - file.length;
    if (bytes <= 0) return end;
    try {
      this.disk.takeRoom(bytes);
      return wanted;
    } catch {
      if (this.freedNow() >= bytes) {
        this.free.bytes -= bytes;
        return wanted;
      }
      const left = Math.min(wanted, Math.ceil(file.length / BLOCK_BYTES) * BLOCK_BYTES);
      if (left <= file.length) throw problem("ENOSPC", path);
      return left;
    }
  }

  private freedNow(): number {
    return this.free.atUs === this.disk.files.nowUs ? this.free.bytes : 0;
  }
}

/** The state of one process: its open files, its view of the file tree, and whether it is still alive. */
class SimulatedProcess {
  readonly disk: OwnDisk;
  readonly tree: FileTree;
  readonly space: DiskSpace;
  /** Open files by descriptor number, or null once closed. */
  readonly opened: (Entry | null)[] = [];
  openCount = 0;
  isOver = false;
  private readonly callsMax: number;
  private calls = { atUs: 0, count: 0 };

  constructor(disk: OwnDisk, callsMax: number) {
    this.disk = disk;
    this.tree = disk.files;
    this.space = new DiskSpace(disk);
    this.callsMax = callsMax;
  }

  /** Resolves a path, including `/proc/self/fd/N` paths to the folders that this process has open. */
  find(path: string): Place {
    let place: Place = { folder: this.tree.root, name: "", entry: this.tree.root };
    const names = namesIn(path);
    if (path.startsWith("/proc/self/fd/")) {
      const entry = this.opened[Number(names[3])] ?? null;
      place = { ...place, entry };
      names.splice(0, 4);
    }
    for (const name of names) {
      if (!(place.entry instanceof Folder)) throw problem("ENOENT", path);
      const entry = place.entry.entries.get(name) ?? null;
      place = { folder: place.entry, name, entry: entry === GONE ? null : entry };
    }
    return place;
  }

  /** Returns the entry at this path, following a symbolic link. */
  entryAt(path: string): Entry {
    const { folder, entry } = this.find(path);
    const found = entry instanceof Link ? folder.entries.get(entry.target) : entry;
    if (found === undefined || found === null || found === GONE) throw problem("ENOENT", path);
    return found;
  }

  put({ folder, name }: Place, entry: Entry | null): void {
    this.tree.change([{ folder, name, entry }]);
  }

  newAttributes(): Entry["attributes"] {
    return this.tree.attributes(MODE, 0);
  }

  findOrCreate(path: string, flags: string): Entry {
    const place = this.find(path);
    const isNew = flags === "wx" || flags === "w+";
    if (flags === "wx" && place.entry !== null) throw problem("EEXIST", path);
    const entry = !isNew || place.entry !== null ? this.entryAt(path) : new StoredFile(this.newAttributes());
    if (flags !== "r" && entry instanceof Folder) throw problem("EISDIR", path);
    if (place.entry === null) this.put(place, entry);
    if (flags === "w+" && entry instanceof StoredFile && entry.length > 0) entry.truncate(0, this.tree.nowUs);
    return entry;
  }

  /** Wraps functions so that calls made after the process has ended never complete. */
  whileAlive<Parts extends object>(parts: Parts): Parts {
    const guarded = Object.entries(parts).map(([name, part]: [string, unknown]) => {
      if (typeof part !== "function") return [name, part];
      return [
        name,
        (...args: unknown[]) => (this.isOver ? new Promise(() => {}) : this.call(part as Work, args)),
      ];
    });
    return Object.fromEntries(guarded) as Parts;
  }

  private async call(part: Work, args: readonly unknown[]): Promise<unknown> {
    const atUs = this.tree.nowUs;
    this.calls = { atUs, count: this.calls.atUs === atUs ? this.calls.count + 1 : 1 };
    if (this.calls.count > this.callsMax) throw new RangeError("a program asks for its files without end");
    return part(...args);
  }
}

function openFile(owner: SimulatedProcess, path: string, flags: string): OpenFile {
  const { opened, space } = owner;
  const entry = owner.findOrCreate(path, flags);
  const fd = opened.push(entry) - 1;
  let position = 0;
  owner.openCount++;

  function requireOpen(): void {
    if (opened[fd] === null) throw problem("EBADF", path);
  }

  function file(): StoredFile {
    requireOpen();
    if (entry instanceof Folder) throw problem("EISDIR", path);
    return entry;
  }

  function write(bytes: Uint8Array, offset: number, length: number, at: number): number {
    const end = space.reserve(file(), at + length, path);
    file().write(at, bytes.slice(offset, offset + end - at), owner.tree.nowUs);
    return end - at;
  }

  async function sync(): Promise<void> {
    requireOpen();
    const endSync = owner.tree.beginSync(entry);
    try {
      await owner.disk.sync();
    } catch {
      endSync(false);
      throw problem("EIO", path);
    }
    endSync(true);
  }

  return owner.whileAlive({
    fd,
    async read(into: Uint8Array, offset: number, length: number, at?: number) {
      const bytes = file().read(at ?? position, Math.min(length, BLOCK_BYTES));
      into.set(bytes, offset);
      if (at === undefined) position += bytes.length;
      return { bytesRead: bytes.length };
    },
    async write(bytes: Uint8Array, offset: number, length: number, at: number) {
      return { bytesWritten: write(bytes, offset, length, at) };
    },
    async writeFile(data: string | Uint8Array) {
      const bytes = Buffer.from(data);
      for (let done = 0; done < bytes.length;) {
        const written = write(bytes, done, bytes.length - done, position);
        done += written;
        position += written;
      }
    },
    async truncate(length: number) {
      space.noteTruncated(Math.max(0, file().length - length));
      file().truncate(length, owner.tree.nowUs);
    },
    stat: async () => ({ size: file().length }),
    sync,
    datasync: sync,
    async close() {
      if (opened[fd] !== null) owner.openCount--;
      opened[fd] = null;
    },
  });
}

function lookupCalls(
  owner: SimulatedProcess,
): Pick<Computer, "stat" | "lstat" | "realpath" | "readdir" | "readlink"> {
  return {
    async stat(path) {
      const entry = owner.entryAt(path);
      const size = entry instanceof StoredFile ? entry.length : 0;
      return { dev: 1, ino: entry.attributes.number, size };
    },
    async lstat(path) {
      const { entry } = owner.find(path);
      if (entry === null) throw problem("ENOENT", path);
      return { isFile: () => entry.constructor === StoredFile };
    },
    async realpath(path) {
      owner.entryAt(path);
      return path;
    },
    async readdir(path) {
      const entry = owner.entryAt(path);
      if (!(entry instanceof Folder)) throw problem("ENOENT", path);
      return [...entry.entries.keys()].sort();
    },
    async readlink(path) {
      const { entry } = owner.find(path);
      if (!(entry instanceof Link)) throw problem(entry === null ? "ENOENT" : "EINVAL", path);
      return entry.target;
    },
  };
}

function directoryCalls(owner: SimulatedProcess): Pick<Computer, "symlink" | "mkdir" | "rename" | "rm"> {
  return {
    async symlink(target, path) {
      const place = owner.find(path);
      if (place.entry !== null) throw problem("EEXIST", path);
      owner.put(place, Object.assign(new Link(owner.newAttributes()), { target }));
    },
    async mkdir(path) {
      let first: string | undefined;
      const names = namesIn(path);
      for (let count = 1; count <= names.length; count++) {
        const at = `/${names.slice(0, count).join("/")}`;
        const place = owner.find(at);
        if (place.entry instanceof Folder) continue;
        if (place.entry !== null) throw problem("EEXIST", at);
        owner.put(place, new Folder(false, owner.newAttributes()));
        first ??= at;
      }
      return first;
    },
    async rename(from, to) {
      const [before, after] = [owner.find(from), owner.find(to)];
      if (before.entry === null) throw problem("ENOENT", from);
      owner.space.noteDeleted(after.entry);
      owner.tree.change([
        { ...before, entry: null },
        { ...after, entry: before.entry },
      ]);
    },
    async rm(path, { force } = { force: false }) {
      const place = owner.find(path);
      if (place.entry instanceof Folder) throw problem("EISDIR", path);
      if (place.entry === null) {
        if (!force) throw problem("ENOENT", path);
        return;
      }
      owner.space.noteDeleted(place.entry);
      owner.put(place, null);
    },
  };
}

function fileCalls(owner: SimulatedProcess): Pick<Computer, "open" | "readFile" | "writeFile"> {
  return {
    open: async (path, flags) => openFile(owner, path, flags),
    async readFile(path) {
      const entry = owner.entryAt(path);
      if (entry instanceof Folder) throw problem("EISDIR", path);
      return Buffer.from(entry.read(0, entry.length)).toString();
    },
    async writeFile(path, text) {
      const file = openFile(owner, path, "w+");
      // The write has already started, so closing the file before it resolves is safe.
      const writing = file.writeFile(text);
      void file.close();
      return writing;
    },
  };
}

function socketCalls(owner: SimulatedProcess): Pick<Computer, "listen" | "call"> {
  return {
    async listen(path) {
      const place = owner.find(path);
      if (place.entry !== null) throw problem("EADDRINUSE", path);
      let isOpen = true;
      const socket = Object.assign(new SocketFile(owner.newAttributes()), {
        isListening: () => isOpen && !owner.isOver,
      });
      owner.put(place, socket);
      return {
        async close() {
          isOpen = false;
          if (owner.find(path).entry === socket) owner.put(place, null);
        },
      };
    },
    async call(path) {
      const entry = owner.entryAt(path);
      if (!(entry instanceof SocketFile) || !entry.isListening()) throw problem("ECONNREFUSED", path);
    },
  };
}
