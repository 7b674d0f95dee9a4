/** What journals and snapshots need of the computer that they are on: files, and sockets in folders. A simulation has its own. */
import { randomUUID } from "node:crypto";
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
import { connect, createServer } from "node:net";

/** A file or a folder that is open. */
export interface OpenFile {
  readonly fd: number;
  /** Both may take fewer bytes than they could. */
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
  /** Writes all of it behind what was written like this before. */
  writeFile(data: string | Uint8Array): Promise<void>;
  truncate(length: number): Promise<void>;
  stat(): Promise<{ readonly size: number; readonly ino?: number }>;
  sync(): Promise<void>;
  datasync(): Promise<void>;
  close(): Promise<void>;
}

/** Functions of Node.js, whose errors have its codes. */
export interface Computer {
  /** Whether other programs can change files that are open here. */
  readonly isShared?: boolean;
  open(path: string, flags: "r" | "r+" | "w+" | "wx"): Promise<OpenFile>;
  stat(path: string): Promise<{ readonly dev: number; readonly ino: number; readonly size: number }>;
  lstat(path: string): Promise<{ isFile(): boolean }>;
  realpath(path: string): Promise<string>;
  readdir(path: string): Promise<string[]>;
  readlink(path: string): Promise<string>;
  symlink(target: string, path: string): Promise<void>;
  mkdir(path: string, options: { readonly recursive: true }): Promise<string | undefined>;
  rename(from: string, to: string): Promise<void>;
  /** Makes a hard link, which needs no space, or a copy where the file system has no links. */
  duplicate?(from: string, to: string): Promise<void>;
  /** Takes all permissions on a regular file away from everybody but its owner. */
  makePrivate?(path: string): Promise<void>;
  rm(path: string, options?: { readonly force: boolean }): Promise<void>;
  readFile(path: string, encoding: "utf8"): Promise<string>;
  writeFile(path: string, text: string): Promise<void>;
  /** Listens on a socket with this path, and hangs up on all who call. */
  listen(path: string): Promise<{ close(): Promise<void> }>;
  /** Resolves when somebody listens on the socket with this path. */
  call(path: string): Promise<void>;
  /** Eight digits that nobody else has drawn. */
  drawDigits(): string;
  /** Who has which folder in this process: a program may start a node again without having closed its disk. */
  readonly holders: Map<string, () => Promise<void>>;
}

/** The files contain the cached values, so only their owner may read them. */
const FILE_MODE = 0o600;
const FOLDER_MODE = 0o700;

/**
 * The appends and syncs of this process that have not returned yet, oldest first. A hung disk reports no error, so this is the only
 * sign of it. A compaction's calls are left out, because they may take long on a healthy disk.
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

export const COMPUTER: Computer = {
  isShared: true,
  open: openTracked,
  stat,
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
      const server = createServer((socket) => socket.destroy());
      server.once("error", reject);
      server.listen(path, () => {
        server.off("error", reject);
        server.on("error", () => {});
        // A process with nothing else to do ends.
        server.unref();
        resolve({ close: () => new Promise((closed) => server.close(() => closed())) });
      });
    }),
  call: (path) =>
    new Promise((resolve, reject) => {
      const socket = connect(path);
      socket.once("connect", () => {
        socket.destroy();
        resolve();
      });
      socket.once("error", reject);
    }),
  drawDigits: () => randomUUID().slice(0, 8),
  holders: new Map(),
};
