/** Manages a server's data files: restores them from a snapshot between runs, and simulates power loss. */
import { randomUUID } from "node:crypto";
import {
  constants,
  copyFileSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  statSync,
  truncateSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { giveToServer } from "./controller.ts";

/** Restored files get this modification time, so a file with any other time has been written to. */
const UNCHANGED_S = 1_000_000_000;

export interface Snapshot {
  readonly path: string;
  /** Maps each name in the folder to the snapshot of that subfolder, or to null if it names a file. */
  readonly listing: ReadonlyMap<string, Snapshot | null>;
}

/** Lists a folder recursively, without copying it. The folder must not change afterwards. */
export function snapshotOf(path: string): Snapshot {
  const listing = new Map<string, Snapshot | null>();
  for (const entry of readdirSync(path, { withFileTypes: true })) {
    if (entry.isFile()) listing.set(entry.name, null);
    else if (entry.isDirectory()) listing.set(entry.name, snapshotOf(`${path}/${entry.name}`));
  }
  return { path, listing };
}

type Contents = ReadonlyMap<string, Contents | Uint8Array>;

/** The data files of a server that has shut down, held in memory. */
export interface ServerFiles {
  /** A unique id. It is not a content hash, since a server never writes exactly the same files twice. */
  readonly id: string;
  readonly contents: Contents;
}

export function readServerFiles(folder: string): ServerFiles {
  const read = ({ path, listing }: Snapshot): Contents =>
    new Map(
      [...listing].map(([name, inner]) => [
        name,
        inner === null ? readFileSync(`${path}/${name}`) : read(inner),
      ]),
    );
  return { id: randomUUID(), contents: read(snapshotOf(folder)) };
}

/** @param folder must be empty or not exist yet */
export function writeServerFiles({ contents }: Pick<ServerFiles, "contents">, folder: string): void {
  createFolder(folder);
  for (const [name, inner] of contents) {
    const path = `${folder}/${name}`;
    if (inner instanceof Uint8Array) {
      writeFileSync(path, inner, { mode: 0o600 });
      giveToServer(path);
    } else writeServerFiles({ contents: inner }, path);
  }
}

function createFolder(path: string): void {
  if (mkdirSync(path, { recursive: true, mode: 0o700 }) !== undefined) giveToServer(path);
}

export class DataFolder {
  readonly path: string;
  /** The inode of each restored file. The modification time alone would not reveal a rename. */
  private readonly inodes = new Map<string, number>();
  private readonly copiedLengths = new Map<string, number>();
  private readonly syncedLengths = new Map<string, number>();

  constructor(path: string) {
    createFolder(path);
    this.path = realpathSync(path);
  }

  /** Resets the folder to the snapshot, copying only the files that have changed. */
  restore({ path: from, listing }: Snapshot, to = this.path): void {
    this.syncedLengths.clear();
    createFolder(to);
    for (const name of readdirSync(to)) if (!listing.has(name)) rmSync(`${to}/${name}`, { recursive: true });
    for (const [name, inner] of listing) {
      if (inner === null) this.restoreFile(`${from}/${name}`, `${to}/${name}`);
      else this.restore(inner, `${to}/${name}`);
    }
  }

  noteSync(path: string, length: number): void {
    this.syncedLengths.set(path, length);
  }

  /** Simulates a power loss: truncates a random part of the unsynced tail of each append-only file. */
  losePower(isAppendOnly: (path: string) => boolean, random: () => number): void {
    const names = readdirSync(this.path, { recursive: true, encoding: "utf8" });
    for (const path of names
      .filter(isAppendOnly)
      .sort()
      .map((name) => `${this.path}/${name}`)) {
      const { size } = statSync(path);
      const safe = Math.min(size, this.syncedLengths.get(path) ?? this.copiedLengths.get(path) ?? 0);
      const kept = size - Math.floor(random() * (size - safe + 1));
      truncateSync(path, kept);
      this.noteSync(path, kept);
    }
  }

  private restoreFile(from: string, to: string): void {
    const found = statSync(to, { throwIfNoEntry: false });
    if (found?.mtimeMs === UNCHANGED_S * 1000 && found.ino === this.inodes.get(to)) return;
    // Delete the file first, because ext4 flushes a file to disk when it is truncated and rewritten.
    rmSync(to, { force: true });
    copyFileSync(from, to, constants.COPYFILE_FICLONE);
    giveToServer(to);
    utimesSync(to, UNCHANGED_S, UNCHANGED_S);
    const { ino, size } = statSync(to);
    this.inodes.set(to, ino);
    this.copiedLengths.set(to, size);
  }
}
