/**
 * A `Disk` that stores the file `log` in a dedicated folder. Only one process may use the folder at a time.
 * Within a process, a second disk on the same folder closes the first, and stops its node.
 */
import { resolve as absolutePath } from "node:path";
import { InvalidArgumentError } from "../../base/errors.ts";
import { describe } from "../../base/names.ts";
import { SIZES } from "../../base/sizes.ts";
import { COMPUTER, type Computer } from "./file-system.ts";
import { keepDamagedFile } from "./damaged-file.ts";
import type { Disk, DiskReserve } from "./disk.ts";
import { DiskQueue } from "./disk-queue.ts";
import { NO_BYTES } from "./log-file.ts";
import { FOLDER } from "./log-folder.ts";
import { BASE_BYTES } from "./reserved-space.ts";

export interface FileDisk extends Disk {
  /** Waits for all queued calls, and then closes the file. Later calls are rejected, and the node stops. */
  close(): Promise<void>;
}

/** The reserve grows in steps of this size, so that appends can run in between. */
const RESERVE_STEP_BYTES = 1_048_576;

/** @param folder the folder for the log, which is created with its parents if it is missing */
export function createFileDisk(folder: string): FileDisk {
  return createFileDiskOn(COMPUTER, folder);
}

export function createFileDiskOn(computer: Computer, folder: string): FileDisk {
  // Make the path absolute, so that the log does not move if the process changes its working directory.
  const fixed = typeof folder === "string" && folder !== "" ? absolutePath(folder) : folder;
  return createDiskOn(computer, fixed, SIZES.journalBytesPerPart);
}

/** @param bytesPerPart the size of each write when the file is replaced */
export function createDiskOn(computer: Computer, folder: string, bytesPerPart: number): FileDisk {
  if (typeof folder !== "string" || folder === "") {
    throw new InvalidArgumentError(
      "invalid-options",
      `expected the path of a folder, got ${describe(folder)}`,
    );
  }
  const queue = new DiskQueue(computer, folder, bytesPerPart);
  const { log } = queue;

  async function findOutsideChange(): Promise<string | null> {
    let change: string | null = null;
    await queue.inTurn(async () => (change = await log.findOutsideChange()) !== null);
    return change;
  }

  const internals = { [FOLDER]: queue.folder };
  return {
    async read(offset, bytesMax) {
      let found: Uint8Array = NO_BYTES;
      await queue.runAlone(async () => {
        found = await log.readAt(offset, bytesMax);
      });
      return found;
    },
    append: (bytes, purposeOf) => queue.enqueue("append", bytes, undefined, purposeOf),
    appendFirst: (bytes) => queue.enqueue("append", bytes, undefined, () => "state"),
    reserve: {
      resize: (size) => resizeReserve(queue, size),
      hasSpaceFor: (bytes) => queue.inTurn(() => log.spare.probe(bytes)),
    },
    truncate: (length) => queue.runAlone(() => log.truncate(length)),
    async keepDamaged() {
      let keptPath: string | null = null;
      await queue.runAlone(async () => {
        keptPath = await keepDamagedFile(computer, log.path);
        await log.syncName();
      });
      return keptPath;
    },
    ...(computer.isShared === true && { findOutsideChange }),
    sync: () => queue.enqueue("sync"),
    replace: (parts) => queue.runAlone(() => log.replace(parts)),
    async compact(parts) {
      const work = log.compact(parts, queue);
      queue.compacting = work.catch(() => {});
      try {
        await work;
      } catch (error) {
        throw log.explain(error);
      } finally {
        log.tail = null;
        queue.compacting = null;
      }
    },
    close: () => queue.close(),
    ...internals,
  };
}

async function resizeReserve(
  queue: DiskQueue,
  { bytes, bytesMin }: Parameters<DiskReserve["resize"]>[0],
): Promise<boolean> {
  const { log } = queue;
  const wanted = BASE_BYTES + bytes;
  const step = async (): Promise<boolean> => {
    if (log.tail !== null && log.spare.hasLent) return false;
    const hasGrown = await log.spare.growTo(Math.min(wanted, log.spare.bytes + RESERVE_STEP_BYTES));
    if (hasGrown && log.spare.bytes < wanted) return true;
    // Keep the reserved space only if it is large enough for a compaction. A smaller reserve would only take
    // space from the log.
    await (log.spare.bytes >= Math.max(BASE_BYTES, bytesMin) ? log.spare.claim(wanted) : log.spare.restore());
    return false;
  };
  while (await queue.inTurn(step));
  return log.spare.bytes >= bytesMin;
}
