import { createSimulatedComputer } from "../../../sim/cache/adapter/simulated-computer.ts";
import { FileTree } from "../../../sim/engine/world/disks/file-tree.ts";
import { StoredFile } from "../../../sim/engine/world/disks/stored-file.ts";
import { createDiskOn, type FileDisk } from "../../../src/storage/wal/file-disk.ts";

/** A folder in memory with a quota, which a test can change. */
export interface SmallVolume {
  capacityBytes: number;
  usedBytes(): number;
  open(): FileDisk;
}

export function createSmallVolume(capacityBytes: number): SmallVolume {
  // Time never stands still, so only the quota decides whether freed space can be used.
  let nowUs = 0;
  const files = new FileTree(() => nowUs++);
  const computer = createSimulatedComputer({
    files,
    sync: async () => {},
    takeRoom(bytes) {
      if (volume.usedBytes() + bytes > volume.capacityBytes) throw new Error("the disk is full");
    },
  });
  const volume: SmallVolume = {
    capacityBytes,
    usedBytes: () =>
      [...files.root.entries.values()].reduce(
        (sum: number, entry) => sum + (entry instanceof StoredFile ? entry.length : 0),
        0,
      ),
    open: () => createDiskOn(computer, "/", 16_384),
  };
  return volume;
}
