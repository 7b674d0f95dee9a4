import { join } from "node:path";
import type { Computer } from "./file-system.ts";

/**
 * Keeps a file as `PATH.damaged-N` too, and resolves to that path. Renaming it would be unsafe: after a crash, the node would find no
 * log, and take itself for a new node that has nothing to catch up with.
 */
export async function keepDamagedFile(computer: Computer, path: string): Promise<string | null> {
  if (computer.duplicate === undefined) return null;
  const { ino } = await computer.stat(path);
  for (let number = 1; ; number++) {
    const keptPath = `${path}.damaged-${number}`;
    const existing = await computer.stat(keptPath).catch(() => null);
    if (existing === null) await computer.duplicate(path, keptPath);
    // An earlier start may have kept this very file, and then failed.
    if (existing === null || existing.ino === ino) return keptPath;
  }
}

/** The total size of the damaged files that are kept in a folder. Zero if the folder cannot be read. */
export async function damagedBytesIn(computer: Computer, folder: string): Promise<number> {
  let bytes = 0;
  for (const name of await computer.readdir(folder).catch(() => [])) {
    if (/\.damaged-\d+$/.test(name))
      bytes += (await computer.stat(join(folder, name)).catch(() => null))?.size ?? 0;
  }
  return bytes;
}
