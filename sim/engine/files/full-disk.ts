/**
 * Notifies all threads that the disk of the temporary folder was full. A server that cannot write responds
 * with errors, and a service passes them on, so a full disk would look like a finding. Code that stores or
 * reports a result checks here first.
 */
import { statfsSync } from "node:fs";
import { getEnvironmentData, setEnvironmentData } from "node:worker_threads";

export class FullDiskError extends Error {
  override readonly name = "FullDiskError";

  constructor(folder: string) {
    super(`the disk of the temporary folder ${folder} is full: make room, or set TMPDIR to another folder`);
  }
}

const NAME = "cache-sim-full-disk";
const [COUNT, LENGTH] = [0, 1];
const HEADER_BYTES = 8;
const PATH_BYTES_MAX = 4096;

/**
 * Shared memory with the number of full-disk errors and the latest folder. A thread imports this file before
 * it starts other threads.
 */
const memory =
  (getEnvironmentData(NAME) as SharedArrayBuffer | undefined) ??
  new SharedArrayBuffer(HEADER_BYTES + PATH_BYTES_MAX);
setEnvironmentData(NAME, memory);
const header = new Int32Array(memory, 0, 2);

/** Records a full disk for all threads. @returns the error to throw */
export function noteFullDisk(folder: string): FullDiskError {
  Atomics.store(header, LENGTH, Buffer.from(memory, HEADER_BYTES).write(folder));
  Atomics.add(header, COUNT, 1);
  return new FullDiskError(folder);
}

/** @returns a function that throws a FullDiskError if any thread has met a full disk since this call */
export function watchForFullDisk(): () => void {
  const count = Atomics.load(header, COUNT);
  return () => {
    if (Atomics.load(header, COUNT) === count) return;
    throw new FullDiskError(Buffer.from(memory, HEADER_BYTES, Atomics.load(header, LENGTH)).toString());
  };
}

/**
 * The libuv and libc messages for ENOSPC and EDQUOT. An error from another thread or process keeps only its
 * text, not its code.
 */
const DISK_FULL_MESSAGE = /no space left on device|disk quota exceeded/i;

export const saysDiskIsFull = (text: string): boolean => DISK_FULL_MESSAGE.test(text);

/**
 * Runs work that writes to a temporary folder, directly or through other programs. @throws FullDiskError if
 * it fails on a full disk
 */
export function inTemporaryFolder<T>(folder: string, work: () => T): T {
  try {
    return work();
  } catch (error) {
    if (error instanceof FullDiskError) throw error;
    throw saysDiskIsFull(String(error)) || isFull(folder) ? noteFullDisk(folder) : error;
  }
}

export function isFull(folder: string, neededBytes = 1): boolean {
  try {
    const { blocks, bsize, bavail, files, ffree } = statfsSync(folder);
    return (blocks > 0 && bavail * bsize < neededBytes) || (files > 0 && ffree === 0);
  } catch {
    return false;
  }
}
