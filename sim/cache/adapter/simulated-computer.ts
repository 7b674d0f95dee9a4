/**
 * Simulates the file and Unix socket calls that the cache's write-ahead logs and snapshots use. The files live on the machine's
 * simulated disk, so a crash leaves what a real one would.
 */
import type { Computer, OpenFile } from "../../../src/storage/wal/file-system.ts";
import type { DiskPort } from "../../engine/world/disks/disk-port.ts";
import { type Entry, type FileTree, Folder, GONE } from "../../engine/world/disks/file-tree.ts";
import { StoredFile } from "../../engine/world/disks/stored-file.ts";

/** The block size. A full disk still accepts bytes that fit in a file's last block. Longer reads and writes are split into blocks. */
const BLOCK_BYTES = 512;
const MODE = 0o644;

/** The operating system's error codes and messages. */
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
class Door extends StoredFile {
  isHeard: () => boolean = () => false;
}

type Work = (...args: readonly unknown[]) => unknown;

interface Place {
  readonly folder: Folder;
  readonly name: string;
  readonly entry: Entry | null;
}

export interface SimulatedComputer extends Computer {
  /** Returns how many files and folders the process has open. A real process is limited to about a thousand. */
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
  { files: tree, sync, takeRoom }: OwnDisk,
  callsMax = Number.POSITIVE_INFINITY,
): SimulatedComputer {
  /** Open files by descriptor number, or null once closed. */
  const opened: (Entry | null)[] = [];
  let openCount = 0;
  let isOver = false;
  let calls = { atUs: 0, count: 0 };
  /** Space that a deletion has just freed on a full disk. Other programs take it as soon as time advances. */
  let free = { atUs: 0, bytes: 0 };

  /** Resolves a path, including `/proc/self/fd/N` paths to the folders that this process has open. */
  function find(path: string): Place {
    let place: Place = { folder: tree.root, name: "", entry: tree.root };
    const names = namesIn(path);
    if (path.startsWith("/proc/self/fd/")) {
      const entry = opened[Number(names[3])] ?? null;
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
  function entryAt(path: string): Entry {
    const { folder, entry } = find(path);
    const found = entry instanceof Link ? folder.entries.get(entry.target) : entry;
    if (found === undefined || found === null || found === GONE) throw problem("ENOENT", path);
    return found;
  }

  const put = ({ folder, name }: Place, entry: Entry | null): void => tree.change([{ folder, name, entry }]);
  const attributes = () => tree.attributes(MODE, 0);

  function freeRoomOf(entry: Entry | null): void {
    if (entry instanceof StoredFile) free = { atUs: tree.nowUs, bytes: entry.length };
  }

  /** Returns the offset, at most `end`, up to which the disk lets the file be written. */
  function roomFor(file: StoredFile, end: number, path: string): number {
    const wanted = Math.min(end, file.length + BLOCK_BYTES);
    const bytes = wanted - file.length;
    if (bytes <= 0) return end;
    try {
      takeRoom(bytes);
      return wanted;
    } catch {
      if (free.atUs === tree.nowUs && free.bytes >= bytes) {
        free = { ...free, bytes: free.bytes - bytes };
        return wanted;
      }
      const left = Math.min(wanted, Math.ceil(file.length / BLOCK_BYTES) * BLOCK_BYTES);
      if (left <= file.length) throw problem("ENOSPC", path);
      return left;
    }
  }

  function create(path: string, flags: string): Entry {
    const place = find(path);
    const isNew = flags === "wx" || flags === "w+";
    if (flags === "wx" && place.entry !== null) throw problem("EEXIST", path);
    const entry = !isNew || place.entry !== null ? entryAt(path) : new StoredFile(attributes());
    if (flags !== "r" && entry instanceof Folder) throw problem("EISDIR", path);
    if (place.entry === null) put(place, entry);
    if (flags === "w+" && entry instanceof StoredFile && entry.length > 0) entry.truncate(0, tree.nowUs);
    return entry;
  }

  function open(path: string, flags: string): OpenFile {
    const entry = create(path, flags);
    const fd = opened.push(entry) - 1;
    let position = 0;
    openCount++;

    function requireOpen(): void {
      if (opened[fd] === null) throw problem("EBADF", path);
    }

    function file(): StoredFile {
      requireOpen();
      if (entry instanceof Folder) throw problem("EISDIR", path);
      return entry;
    }

    function write(bytes: Uint8Array, offset: number, length: number, at: number): number {
      const end = roomFor(file(), at + length, path);
      file().write(at, bytes.slice(offset, offset + end - at), tree.nowUs);
      return end - at;
    }

    async function makeSafe(): Promise<void> {
      requireOpen();
      const endSync = tree.beginSync(entry);
      try {
        await sync();
      } catch {
        endSync(false);
        throw problem("EIO", path);
      }
      endSync(true);
    }

    return whileAlive({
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
        const freedBefore = free.atUs === tree.nowUs ? free.bytes : 0;
        free = { atUs: tree.nowUs, bytes: freedBefore + Math.max(0, file().length - length) };
        file().truncate(length, tree.nowUs);
      },
      stat: async () => ({ size: file().length }),
      sync: makeSafe,
      datasync: makeSafe,
      async close() {
        if (opened[fd] !== null) openCount--;
        opened[fd] = null;
      },
    });
  }

  /** Wraps functions so that calls made after the process has ended never complete. */
  function whileAlive<Parts extends object>(parts: Parts): Parts {
    const guarded = Object.entries(parts).map(([name, part]: [string, unknown]) => {
      if (typeof part !== "function") return [name, part];
      return [name, (...args: unknown[]) => (isOver ? new Promise(() => {}) : call(part as Work, args))];
    });
    return Object.fromEntries(guarded) as Parts;
  }

  async function call(part: Work, args: readonly unknown[]): Promise<unknown> {
    const atUs = tree.nowUs;
    calls = { atUs, count: calls.atUs === atUs ? calls.count + 1 : 1 };
    if (calls.count > callsMax) throw new RangeError("a program asks for its files without end");
    return part(...args);
  }

  const computer = whileAlive<Omit<Computer, "drawDigits" | "holders">>({
    open: async (path, flags) => open(path, flags),
    async stat(path) {
      const entry = entryAt(path);
      const size = entry instanceof StoredFile ? entry.length : 0;
      return { dev: 1, ino: entry.attributes.number, size };
    },
    async lstat(path) {
      const { entry } = find(path);
      if (entry === null) throw problem("ENOENT", path);
      return { isFile: () => entry.constructor === StoredFile };
    },
    async realpath(path) {
      entryAt(path);
      return path;
    },
    async readdir(path) {
      const entry = entryAt(path);
      if (!(entry instanceof Folder)) throw problem("ENOENT", path);
      return [...entry.entries.keys()].sort();
    },
    async readlink(path) {
      const { entry } = find(path);
      if (!(entry instanceof Link)) throw problem(entry === null ? "ENOENT" : "EINVAL", path);
      return entry.target;
    },
    async symlink(target, path) {
      const place = find(path);
      if (place.entry !== null) throw problem("EEXIST", path);
      put(place, Object.assign(new Link(attributes()), { target }));
    },
    async mkdir(path) {
      let first: string | undefined;
      const names = namesIn(path);
      for (let count = 1; count <= names.length; count++) {
        const at = `/${names.slice(0, count).join("/")}`;
        const place = find(at);
        if (place.entry instanceof Folder) continue;
        if (place.entry !== null) throw problem("EEXIST", at);
        put(place, new Folder(false, attributes()));
        first ??= at;
      }
      return first;
    },
    async rename(from, to) {
      const [before, after] = [find(from), find(to)];
      if (before.entry === null) throw problem("ENOENT", from);
      freeRoomOf(after.entry);
      tree.change([
        { ...before, entry: null },
        { ...after, entry: before.entry },
      ]);
    },
    async rm(path, { force } = { force: false }) {
      const place = find(path);
      if (place.entry instanceof Folder) throw problem("EISDIR", path);
      if (place.entry === null) {
        if (!force) throw problem("ENOENT", path);
        return;
      }
      freeRoomOf(place.entry);
      put(place, null);
    },
    async readFile(path) {
      const entry = entryAt(path);
      if (entry instanceof Folder) throw problem("EISDIR", path);
      return Buffer.from(entry.read(0, entry.length)).toString();
    },
    async writeFile(path, text) {
      const file = open(path, "w+");
      // The write has already started, so closing the file before it resolves is safe.
      const writing = file.writeFile(text);
      void file.close();
      return writing;
    },
    async listen(path) {
      const place = find(path);
      if (place.entry !== null) throw problem("EADDRINUSE", path);
      let isOpen = true;
      const door = Object.assign(new Door(attributes()), { isHeard: () => isOpen && !isOver });
      put(place, door);
      return {
        async close() {
          isOpen = false;
          if (find(path).entry === door) put(place, null);
        },
      };
    },
    async call(path) {
      const entry = entryAt(path);
      if (!(entry instanceof Door) || !entry.isHeard()) throw problem("ECONNREFUSED", path);
    },
  });
  return {
    ...computer,
    countOpen: () => openCount,
    drawDigits: () => attributes().number.toString(16).padStart(8, "0"),
    holders: new Map(),
    cutOff() {
      isOver = true;
    },
  };
}

/** Creates a computer whose files are on no machine's disk, so syncs are instant and space is unlimited. */
export function computerOf(files: FileTree): Computer {
  return createSimulatedComputer({ files, sync: async () => {}, takeRoom() {} });
}
