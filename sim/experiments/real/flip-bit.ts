import { existsSync } from "node:fs";
import { open, readdir, stat } from "node:fs/promises";
import { join } from "node:path";

/**
 * Flips one random bit in the most recently written file under a folder. Does nothing if there is no file.
 */
export async function flipBit(folder: string): Promise<void> {
  if (!existsSync(folder)) return;
  const names = await readdir(folder, { recursive: true });
  const files = await Promise.all(
    names.map(async (name) => {
      const path = join(folder, name);
      const found = await stat(path);
      return { path, size: found.isFile() ? found.size : 0, writtenMs: found.mtimeMs };
    }),
  );
  const [file] = files.filter(({ size }) => size > 0).toSorted((a, b) => b.writtenMs - a.writtenMs);
  if (file === undefined) return;
  const handle = await open(file.path, "r+");
  try {
    const place = Math.floor(Math.random() * file.size);
    const byte = Buffer.alloc(1);
    await handle.read(byte, 0, 1, place);
    byte.writeUInt8(byte.readUInt8() ^ (1 << Math.floor(Math.random() * 8)));
    await handle.write(byte, 0, 1, place);
  } finally {
    await handle.close();
  }
}
