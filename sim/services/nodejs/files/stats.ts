import fs from "node:fs";
import type { Entry } from "../../../engine/world/disks/file-tree.ts";
import { StoredFile } from "../../../engine/world/disks/stored-file.ts";
import { fsConstants } from "../host/constants.ts";

const { S_IFMT, S_IFREG, S_IFDIR, S_IFSOCK, S_IFCHR } = fsConstants;
const BLOCK_BYTES = 4096;
const UNIT_BYTES = 512;
const NS_PER_MS = 1_000_000n;

/** Returns the file type bits. Only special files, such as sockets, store them in their mode. */
const kindOf = ({ kind, attributes }: Entry): number =>
  attributes.mode & S_IFMT || (kind === "file" ? S_IFREG : S_IFDIR);

export function statsOf(entry: Entry, { bigint = false }: { readonly bigint?: boolean } = {}): fs.Stats {
  const { number, mode, createdMs, modifiedMs, accessedMs } = entry.attributes;
  const size = entry.kind === "file" ? entry.length : BLOCK_BYTES;
  // A single object literal is fastest, and polling file watchers call this thousands of times a second.
  const stats = {
    dev: 1,
    mode: kindOf(entry) | mode,
    nlink: 1,
    uid: 1000,
    gid: 1000,
    rdev: 0,
    blksize: BLOCK_BYTES,
    ino: number,
    size,
    blocks: (Math.ceil(size / BLOCK_BYTES) * BLOCK_BYTES) / UNIT_BYTES,
    atimeMs: accessedMs,
    mtimeMs: modifiedMs,
    ctimeMs: modifiedMs,
    birthtimeMs: createdMs,
    atime: new Date(accessedMs),
    mtime: new Date(modifiedMs),
    ctime: new Date(modifiedMs),
    birthtime: new Date(createdMs),
  };
  const prototype = Object.getPrototypeOf(bigint ? BIG_SAMPLE : SAMPLE) as object;
  return Object.setPrototypeOf(bigint ? withBigints(stats) : stats, prototype) as fs.Stats;
}

function withBigints(stats: Readonly<Record<string, number | Date>>): object {
  const fields = Object.entries(stats);
  const numbers = fields.flatMap(([name, value]) =>
    typeof value === "number" ? [[name, BigInt(Math.floor(value))] as const] : [],
  );
  const nanoseconds = numbers
    .filter(([name]) => name.endsWith("Ms"))
    .map(([name, ms]) => [name.replace("Ms", "Ns"), ms * NS_PER_MS]);
  const dates = fields.filter(([, value]) => typeof value !== "number");
  return Object.fromEntries([...numbers, ...nanoseconds, ...dates]) as object;
}

/** The all-zero stats that `watchFile` reports for a missing file. */
export function missingStats(options: { readonly bigint?: boolean }): fs.Stats {
  const attributes = { number: 0, mode: 0, createdMs: 0, modifiedMs: 0, accessedMs: 0 };
  const zero = options.bigint === true ? 0n : 0;
  const others = ["dev", "mode", "nlink", "uid", "gid", "blksize"].map((name) => [name, zero] as const);
  return Object.assign(statsOf(new StoredFile(attributes), options), Object.fromEntries(others));
}

const SAMPLE = fs.statSync("/");
const BIG_SAMPLE = fs.statSync("/", { bigint: true });

/** Creates a directory entry like those that `readdir` returns with `withFileTypes`. */
export function direntOf(name: string, folder: string, entry: Entry): fs.Dirent {
  const own = Object.create(fs.Dirent.prototype) as fs.Dirent;
  const kind = kindOf(entry);
  const no = (): boolean => false;
  return Object.assign(own, {
    name,
    parentPath: folder,
    path: folder,
    isFile: () => kind === S_IFREG,
    isDirectory: () => kind === S_IFDIR,
    isSymbolicLink: no,
    isFIFO: no,
    isSocket: () => kind === S_IFSOCK,
    isBlockDevice: no,
    isCharacterDevice: () => kind === S_IFCHR,
  });
}
