/** Stores a simulated node's write-ahead log in a folder, using the same code as `createFileDisk`. */
import { noteCopies, readCopies } from "../../../src/storage/wal/copies-file.ts";
import { createDiskOn } from "../../../src/storage/wal/file-disk.ts";
import { UnopenedError } from "../../../src/storage/wal/disk.ts";
import { errorCode } from "../../../src/storage/wal/error-code.ts";
import type { Disk } from "../../../src/index.ts";
import type { Gauge } from "../../engine/contract/counter-log.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import type { DiskPort } from "../../engine/world/disks/disk-port.ts";
import { createSimulatedComputer, type SimulatedComputer } from "./simulated-computer.ts";
import { hasFault } from "./uses.ts";

/** A limit on system calls at one instant, which is higher than any node start needs. */
const CALLS_AT_ONCE_MAX = 10_000;
const FOLDER = "/data/journal";
/** The most open files: the log and its folder, plus the new log and the folder again during a rewrite. */
const OPEN_MAX = 4;
/**
 * How many abandoned disks to open first, as a program does that restarts a node without closing the earlier
 * disks.
 */
const EARLIER_DISKS = 2;
/**
 * Two names of the link that locks the log folder. The simulator renames `owner-1` to `owner-9`, so that a
 * single restart is enough to test a two-digit owner number.
 */
const OWNERS = { first: `${FOLDER}/owner-1`, ninth: `${FOLDER}/owner-9` };

export interface JournalFolder {
  readonly disk: Disk;
  /**
   * Rejects if a second process could also open the folder, or if the folder records the wrong replication
   * factor.
   */
  requireOwn(): Promise<void>;
  readonly gauges: () => readonly Gauge[];
  cutOff(): void;
}

/** Opens the log folder, or returns null unless the plan sets `journalBytesPerPart`. */
export function openFolder(
  { thresholds, cluster: { replication }, faults }: Pick<Plan, "thresholds" | "cluster" | "faults">,
  disk: DiskPort,
): JournalFolder | null {
  const bytesPerPart = thresholds?.["journalBytesPerPart"];
  if (bytesPerPart === undefined) return null;
  const computer = createSimulatedComputer(disk, CALLS_AT_ONCE_MAX);
  const open = (): Disk => createDiskOn(computer, FOLDER, bytesPerPart);
  const ready = prepare(computer, open);
  const own = open();
  return {
    disk: {
      async read(offset, bytesMax) {
        await ready;
        return own.read(offset, bytesMax);
      },
      append: (bytes, purposeOf) => own.append(bytes, purposeOf).catch(failAsOthers),
      reserve: own.reserve,
      appendFirst: (bytes) =>
        (own.appendFirst === undefined ? own.append(bytes) : own.appendFirst(bytes)).catch(failAsOthers),
      sync: () => own.sync().catch(failAsOthers),
      replace: (parts) => own.replace(parts).catch(failAsOthers),
    },
    async requireOwn() {
      const noted = await readCopies(FOLDER, computer);
      await noteCopies(FOLDER, replication, computer);
      const found = await readCopies(FOLDER, computer);
      // The recorded replication factor may be missing after a crash, or because the disk was full.
      const isRight = [noted, found].every((copies) => copies === replication || copies === null);
      if (!isRight || (found === null && !hasFault({ faults }, "full-disk"))) {
        throw new Error(
          `a folder said that there were ${noted} copies, then ${found}, and it is ${replication}`,
        );
      }
      const other = createDiskOn(createSimulatedComputer(disk), FOLDER, bytesPerPart);
      const end = await other.read(0, 1).then(
        () => "read the journal",
        (error: unknown) => (error instanceof UnopenedError ? null : `was told: ${String(error)}`),
      );
      if (end !== null) throw new Error(`a second process in the folder of a journal ${end}`);
    },
    gauges: () => [{ name: "open files of a journal", level: computer.countOpen(), max: OPEN_MAX }],
    cutOff: () => computer.cutOff(),
  };
}

/**
 * Rethrows as a plain error with only a code, as a user's own `Disk` might. The cache must not depend on the
 * error's class.
 */
function failAsOthers(error: unknown): never {
  throw Object.assign(new Error(String(error)), { code: errorCode(error) });
}

async function prepare(computer: SimulatedComputer, open: () => Disk): Promise<void> {
  await computer.rename(OWNERS.first, OWNERS.ninth).catch(() => {});
  for (let count = 0; count < EARLIER_DISKS; count++) {
    // Ignore errors here, because the node's own disk will hit them too.
    await open()
      .read(0, 1)
      .catch(() => {});
  }
}
