import { mkdir, realpath, rename, rm, stat, writeFile } from "node:fs/promises";
import { basename, dirname, join } from "node:path";

/** A text, or the pieces of a long one. */
export type Content = string | AsyncIterable<Uint8Array>;

/**
 * Writes a whole file or nothing. Readers never see a part of it, and neither a full disk nor a killed
 * process leaves one behind. Creates missing folders. If the path is not a regular file, such as a pipe or
 * `/dev/null`, this writes to it instead of replacing it.
 */
export async function writeFileWhole(path: string, content: Content): Promise<void> {
  await makeFolder(dirname(path));
  if (await isOtherThanFile(path)) {
    await writeFile(path, content);
    return;
  }
  // For a link, this is the file to which it points.
  const target = await realpath(path).catch(() => path);
  const draft = join(dirname(target), `.${basename(target)}.${process.pid}.tmp`);
  try {
    await writeFile(draft, content);
    await rename(draft, target);
  } catch (error) {
    await rm(draft, { force: true }).catch(() => undefined);
    throw error;
  }
}

async function isOtherThanFile(path: string): Promise<boolean> {
  const found = await stat(path).catch(() => null);
  return found !== null && !found.isFile();
}

/**
 * Creates a folder and its parents. `recursive` is not used, because it never ends if the system answers "not
 * found" for a folder that it does not allow.
 */
export async function makeFolder(path: string): Promise<void> {
  try {
    await mkdir(path);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === "EEXIST") return;
    if (code !== "ENOENT" || dirname(path) === path) throw error;
    await makeFolder(dirname(path));
    // Another report or another shard may have made it meanwhile.
    await mkdir(path).catch((again: NodeJS.ErrnoException) => {
      if (again.code !== "EEXIST") throw again;
    });
  }
}
