import type { FileTree } from "./file-tree.ts";

/**
 * The disk of a machine, as one incarnation uses it. It has one file of bytes, and a tree of files for programs that
 * need more.
 */
export interface DiskPort {
  /** The number of this disk, from 1. After a fault destroys a disk, the machine gets a new, empty one. */
  readonly number: number;
  /** How often the machine had lost its unsynced data when this incarnation began. */
  readonly powerLossCount?: number;
  /** Reads up to `bytesMax` bytes from `offset` on, and fewer only at the end of the file. */
  read(offset: number, bytesMax: number): Promise<Uint8Array>;
  /** Adds bytes to the end of the file. They are safe when a later `sync` has succeeded. */
  append(bytes: Uint8Array): Promise<void>;
  /** Resolves when everything that was appended before survives a crash. */
  sync(): Promise<void>;
  /** A sync for which the caller blocks. The caller lets the time pass. After a `power-cut`, its incarnation is over. */
  syncNow(): BlockingSync;
  /** Replaces the whole file. A crash leaves either the old one or the new one. */
  replace(parts: Iterable<Uint8Array>): Promise<void>;
  /** The tree changes at once. To make changes safe, call `sync` within `files.beginSync`. */
  readonly files: FileTree;
  /** Call this before a file of the tree grows. @throws DiskFailure if the disk is full */
  takeRoom(bytes: number): void;
  /** How many more bytes the disk takes now. `Infinity` if it has no capacity, and no fault has filled it. */
  freeBytes?(): number;
}

export interface BlockingSync {
  readonly result: "ok" | "failed" | "power-cut";
  readonly tookUs: number;
}

/** The error with which a disk rejects. Systems recognize it by its `code`. */
export class DiskFailure extends Error {
  override readonly name = "DiskFailure";
  readonly code: "disk-full" | "disk-failed";

  constructor(code: DiskFailure["code"], message: string) {
    super(message);
    this.code = code;
  }
}
