import type { FileTree } from "./file-tree.ts";

/**
 * One incarnation's access to its machine's disk. The disk has a single log-like file, and a file tree for
 * programs that need more.
 */
export interface DiskPort {
  /** The number of this disk, from 1. After a fault destroys a disk, the machine gets a new, empty one. */
  readonly number: number;
  /** The number of times the machine had lost its unsynced data before this incarnation began. */
  readonly powerLossCount?: number;
  /** Reads up to `bytesMax` bytes from `offset` on, and fewer only at the end of the file. */
  read(offset: number, bytesMax: number): Promise<Uint8Array>;
  /** Appends bytes to the file. They are durable once a later `sync` has succeeded. */
  append(bytes: Uint8Array): Promise<void>;
  /** Resolves when everything that was appended before survives a crash. */
  sync(): Promise<void>;
  /**
   * A blocking sync. The caller must let `tookUs` pass. After a `power-cut` result, the caller's incarnation
   * has ended.
   */
  syncNow(): BlockingSync;
  /** Replaces the whole file. A crash leaves either the old one or the new one. */
  replace(parts: Iterable<Uint8Array>): Promise<void>;
  /**
   * The file tree. Changes are visible at once; to make them durable, call `sync` within `files.beginSync`.
   */
  readonly files: FileTree;
  /**
   * Reserves disk space. Call it before a file of the tree grows.
   *
   * @throws DiskFailure if the disk is full
   */
  takeRoom(bytes: number): void;
  /** The free space in bytes. `Infinity` if the disk has no capacity limit and no fault has filled it. */
  freeBytes?(): number;
}

export interface BlockingSync {
  readonly result: "ok" | "failed" | "power-cut";
  readonly tookUs: number;
}

/** The error of a failed disk operation. Systems recognize it by its `code`. */
export class DiskFailure extends Error {
  override readonly name = "DiskFailure";
  readonly code: "disk-full" | "disk-failed";

  constructor(code: DiskFailure["code"], message: string) {
    super(message);
    this.code = code;
  }
}
