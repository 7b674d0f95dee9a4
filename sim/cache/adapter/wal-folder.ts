/** Journals that are files in folders, as programs have them that call `createFileDisk`. */
import { noteCopies, readCopies } from "../../../src/storage/wal/copies-file.ts";
import { createDiskOn } from "../../../src/storage/wal/file-disk.ts";
import { UnopenedError } from "../../../src/storage/wal/disk.ts";
import { errorCode } from "../../../src/storage/wal/error-code.ts";
import type { Disk } from "../../../src/index.ts";
import type { Gauge } from "../../engine/contract/accounts.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import type { DiskPort } from "../../engine/world/disks/disk-port.ts";
import { createSimulatedComputer, type SimulatedComputer } from "./simulated-computer.ts";

/** More than any start of a node needs. */
const CALLS_AT_ONCE_MAX = 10_000;
const FOLDER = "/data/journal";
/** The journal, its folder, and while it is written anew the new one and the folder again. */
const OPEN_MAX = 4;
/** A program may start a node again and again, and leave the disks of those before as they are. */
const EARLIER_DISKS = 2;
/** Incarnations are short here, and few. So the second one finds what the ninth would have left, and is the first with two digits. */
const OWNERS = { first: `${FOLDER}/owner-1`, ninth: `${FOLDER}/owner-9` };

export interface JournalFolder {
  readonly disk: Disk;
  /** Rejects with an Error if another process could use the folder as well, or if it says that there are other copies. */
  requireOwn(): Promise<void>;
  readonly gauges: () => readonly Gauge[];
  cutOff(): void;
}

/** Where a plan says how journals are written, they are in folders. */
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
      // A crash may have left nothing of it, and there may be no room.
      const isRight = [noted, found].every((copies) => copies === replication || copies === null);
      if (!isRight || (found === null && !faults.some(({ kind }) => kind === "full-disk"))) {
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

/** Programs may have disks of their own. Only the code of an error counts. */
function failAsOthers(error: unknown): never {
  throw Object.assign(new Error(String(error)), { code: errorCode(error) });
}

async function prepare(computer: SimulatedComputer, open: () => Disk): Promise<void> {
  await computer.rename(OWNERS.first, OWNERS.ninth).catch(() => {});
  for (let count = 0; count < EARLIER_DISKS; count++) {
    // Whatever is wrong, the node hears of it as well.
    await open()
      .read(0, 1)
      .catch(() => {});
  }
}
