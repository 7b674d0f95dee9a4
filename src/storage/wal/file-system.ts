/**
 * The operating system calls that logs and snapshots need: files and Unix sockets. The simulator provides its
 * own implementation.
 */
import { nodeCrypto, nodeFs, nodeNet } from "../../base/lazy-builtins.ts";
import {
  chmod,
  copyFile,
  link,
  lstat,
  mkdir,
  open,
  readdir,
  readFile,
  readlink,
  realpath,
  rename,
  rm,
  stat,
  symlink,
  writeFile,
} from "node:fs/promises";

/** An open file or folder, like Node's `FileHandle`. */
export interface OpenFile {
  readonly fd: number;
  /** `read` and `write` may transfer fewer bytes than requested. */
  read(
    into: Uint8Array,
    offset: number,
    length: number,
    position?: number,
  ): Promise<{ readonly bytesRead: number }>;
  write(
    bytes: Uint8Array,
    offset: number,
    length: number,
    position: number,
  ): Promise<{ readonly bytesWritten: number }>;
  /** Writes all of the data after that of the previous `writeFile` call. */
  writeFile(data: string | Uint8Array): Promise<void>;
  truncate(length: number): Promise<void>;
  stat(): Promise<{ readonly size: number; readonly ino?: number }>;
  sync(): Promise<void>;
  datasync(): Promise<void>;
  close(): Promise<void>;
}

export interface FileStatus {
  readonly dev: number;
  readonly ino: number;
  readonly size: number;
}

/** A subset of Node's file system and socket functions. Errors have Node's codes, such as `ENOENT`. */
export interface Computer {
  /** Whether other programs can change files that are open here. */
  readonly isShared?: boolean;
  open(path: string, flags: "r" | "r+" | "w+" | "wx"): Promise<OpenFile>;
  stat(path: string): Promise<FileStatus>;
  /**
   * Much cheaper than `stat`, but blocks the process if the disk hangs. Call it only just after a sync of
   * that file has returned, when the kernel has the result in memory.
   */
  readonly statSync?: (path: string) => FileStatus;
  lstat(path: string): Promise<{ isFile(): boolean }>;
  realpath(path: string): Promise<string>;
  readdir(path: string): Promise<string[]>;
  readlink(path: string): Promise<string>;
  symlink(target: string, path: string): Promise<void>;
  mkdir(path: string, options: { readonly recursive: true }): Promise<string | undefined>;
  rename(from: string, to: string): Promise<void>;
  /** Makes a hard link, which needs no space, or a copy where the file system has no links. */
  duplicate?(from: string, to: string): Promise<void>;
  /** Restricts the permissions of a regular file to its owner. */
  makePrivate?(path: string): Promise<void>;
  rm(path: string, options?: { readonly force: boolean }): Promise<void>;
  readFile(path: string, encoding: "utf8"): Promise<string>;
  writeFile(path: string, text: string): Promise<void>;
  /** Listens on a Unix socket, and immediately closes every connection. */
  listen(path: string): Promise<{ close(): Promise<void> }>;
  /** Connects to a Unix socket. Resolves if a process is listening on it, and rejects otherwise. */
  call(path: string): Promise<void>;
  /**
   * Returns a name for `listen` that stands for the folder and needs no file, or null if the system has none.
   * @param id the folder's device and inode numbers
   */
  readonly lockNameOf?: ((folder: string, id: string) => Promise<string | null>) | undefined;
  /** Returns eight random hex digits, for a unique file name. */
  drawDigits(): string;
  /**
   * For each folder that this process has locked, a function that releases it. A program may restart a node
   * without closing its disk.
   */
  readonly holders: Map<string, () => Promise<void>>;
}

/** The files contain the cached values, so only their owner may read them. */
const FILE_MODE = 0o600;
const FOLDER_MODE = 0o700;

/**
 * The appends and syncs of this process that have not returned yet, oldest first. A hung disk reports no
 * error, so this is the only sign of it. A compaction's calls are left out, because they may take long on a
 * healthy disk.
 */
export const PENDING_WRITES = new Set<Promise<unknown>>();

function tracked<Result>(call: Promise<Result>): Promise<Result> {
  const forget = (): void => void PENDING_WRITES.delete(call);
  PENDING_WRITES.add(call);
  call.then(forget, forget);
  return call;
}

async function openTracked(path: string, flags: string): Promise<OpenFile> {
  const file: OpenFile = await open(path, flags, FILE_MODE);
  return {
    fd: file.fd,
    read: (into, offset, length, position) => file.read(into, offset, length, position),
    write: (bytes, offset, length, position) => tracked(file.write(bytes, offset, length, position)),
    writeFile: (data) => file.writeFile(data),
    truncate: (length) => file.truncate(length),
    stat: () => file.stat(),
    sync: () => file.sync(),
    datasync: () => tracked(file.datasync()),
    close: () => file.close(),
  };
}

/** Versions of Node.js differ in whether they pad an abstract socket's name, so it gets the full length. */
const ABSTRACT_NAME_LENGTH = 108;

async function lockNameOf(folder: string, id: string): Promise<string | null> {
  if (process.platform === "linux") return `\0phyxius-cache-${id}`.padEnd(ABSTRACT_NAME_LENGTH, "-");
  if (process.platform !== "win32") return null;
  const digest = nodeCrypto()
    .createHash("sha256")
    .update(await realpath(folder))
    .digest("hex");
  return `\\\\.\\pipe\\phyxius-cache-${digest}`;
}

/** The holders are global, because a hot reload may load this module a second time. */
const HOLDERS = Symbol.for("cache-sim.folder-holders");

export const COMPUTER: Computer = {
  isShared: true,
  open: openTracked,
  stat,
  statSync: (path) => nodeFs().statSync(path),
  lstat,
  realpath,
  readdir,
  readlink,
  symlink,
  mkdir: (path, options) => mkdir(path, { ...options, mode: FOLDER_MODE }),
  rename,
  rm,
  readFile,
  writeFile: (path, text) => writeFile(path, text, { mode: FILE_MODE }),
  async makePrivate(path) {
    const found = await stat(path);
    if (found.isFile() && (found.mode & 0o077) !== 0) await chmod(path, found.mode & 0o700);
  },
  duplicate: (from, to) => link(from, to).catch(() => copyFile(from, to)),
  listen: (path) =>
    new Promise((resolve, reject) => {
      const server = nodeNet().createServer((socket) => socket.destroy());
      server.once("error", reject);
      // Without `exclusive`, a worker of node:cluster would ask the primary process to listen for it.
      server.listen({ path, exclusive: true }, () => {
        server.off("error", reject);
        server.on("error", () => {});
        // The lock's socket must not keep the process alive.
        server.unref();
        resolve({ close: () => new Promise((closed) => server.close(() => closed())) });
      });
    }),
  call: (path) =>
    new Promise((resolve, reject) => {
      const socket = nodeNet().connect(path);
      socket.once("connect", () => {
        socket.destroy();
        resolve();
      });
      socket.once("error", reject);
    }),
  drawDigits: () => nodeCrypto().randomUUID().slice(0, 8),
  lockNameOf,
  get holders() {
    return ((globalThis as { [HOLDERS]?: Computer["holders"] })[HOLDERS] ??= new Map());
  },
};
