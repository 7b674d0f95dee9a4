import { dirname } from "node:path";
import { CacheError, InvalidArgumentError, messageOf } from "../../base/errors.ts";
import { COMPUTER, type Computer, type OpenFile } from "./file-system.ts";
import { DiskError } from "./disk.ts";
import { errorCode } from "./error-code.ts";
import { isOutOfSpace, syncFolder } from "./folders.ts";

/** The storage for snapshot files: the real file system, or the simulator's. */
export interface SnapshotFiles {
  /**
   * Writes a file atomically: an existing file stays until the new one is durable. It replaces only regular
   * files, never a device or a folder, and deletes only its own temporary file.
   *
   * @param suffix appended to the path to name the temporary file
   * @throws InvalidArgumentError, DiskError, or any error that `parts` throws
   */
  write(path: string, suffix: string, parts: AsyncIterable<string>): Promise<void>;
  read(path: string, bytesPerPart: number): AsyncIterable<Uint8Array>;
}

export const COMPUTER_FILES: SnapshotFiles = createSnapshotFiles(COMPUTER);

export function createSnapshotFiles(computer: Computer): SnapshotFiles {
  return {
    write: (path, suffix, parts) => write(computer, path, suffix, parts),
    read: (path, bytesPerPart) => read(computer, path, bytesPerPart),
  };
}

async function write(
  computer: Computer,
  path: string,
  suffix: string,
  parts: AsyncIterable<string>,
): Promise<void> {
  let made: string | null = null;
  let file: OpenFile | null = null;
  let outcome = "the snapshot was not written, and any previous file is unchanged";
  try {
    const target = await targetOf(computer, path);
    const name = target + suffix;
    // Remove a temporary file left by an earlier crash.
    if (await isFile(computer, name)) await computer.rm(name);
    file = await computer.open(name, "wx");
    made = name;
    for await (const part of parts) await file.writeFile(part);
    await file.sync();
    await file.close();
    file = null;
    await computer.rename(name, target);
    made = null;
    outcome = "the snapshot was written, but a power cut may bring back the previous file; export it again";
    await syncFolder(computer, dirname(target));
  } catch (error) {
    await file?.close().catch(() => {});
    if (made !== null) await computer.rm(made, { force: true }).catch(() => {});
    if (errorCode(error) === "" || error instanceof CacheError) throw error;
    const code = isOutOfSpace(error) ? "disk-full" : "disk-failed";
    throw new DiskError(code, `${path}: ${outcome}: ${messageOf(error)}`, { cause: error });
  }
}

async function targetOf(computer: Computer, path: string): Promise<string> {
  try {
    const target = await computer.realpath(path);
    if (await isFile(computer, target)) return target;
  } catch (error) {
    if (errorCode(error) === "ENOENT") return path;
    throw error;
  }
  const problem = `a snapshot replaces the file that it is written to, and ${path} is not a regular file; choose another path`;
  throw new InvalidArgumentError("invalid-snapshot", problem);
}

async function isFile(computer: Computer, path: string): Promise<boolean> {
  try {
    return (await computer.lstat(path)).isFile();
  } catch (error) {
    if (errorCode(error) === "ENOENT") return false;
    throw error;
  }
}

async function* read(computer: Computer, path: string, bytesPerPart: number): AsyncGenerator<Uint8Array> {
  let file: OpenFile | null = null;
  try {
    file = await computer.open(path, "r");
    const { size } = await file.stat();
    // If the size is 0, read full-sized parts anyway, because a special file such as a pipe always reports
    // that size.
    const bytesMax = size === 0 ? bytesPerPart : Math.min(size, bytesPerPart);
    for (;;) {
      const buffer = Buffer.alloc(bytesMax);
      const { bytesRead } = await file.read(buffer, 0, bytesMax);
      if (bytesRead === 0) return;
      yield buffer.subarray(0, bytesRead);
    }
  } catch (error) {
    if (errorCode(error) === "") throw error;
    const problem = `${path}: the snapshot cannot be read, and nothing was imported: ${messageOf(error)}`;
    throw new DiskError("disk-failed", problem, { cause: error });
  } finally {
    await file?.close();
  }
}
