import { join } from "node:path";
import type { Computer } from "./file-system.ts";

/**
 * Preserves a damaged file as a link or copy named `PATH.damaged-N`, and resolves to that path. Renaming it
 * would be unsafe: after a crash, the node would find no log, and assume that it is new and need not catch
 * up.
 */
export async function keepDamagedFile(computer: Computer, path: string): Promise<string | null> {
  if (computer.duplicate === undefined) return null;
  const { ino } = await computer.stat(path);
  for (let number = 1; ; number++) {
    const keptPath = `${path}.damaged-${number}`;
    const existing = await computer.stat(keptPath).catch(() => null);
    if (existing === null) await computer.duplicate(path, keptPath);
    // Reuse an existing link to the same file, which an earlier start may have made before it failed.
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
