/**
 * Saves a copy of a file, unless one already exists. Both the preload script and `record` call this, without
 * a lock.
 */
// oxlint-disable-next-line no-restricted-imports -- A copy must keep its secrets, and is no output.
import fs from "node:fs";
import { join } from "node:path";
import { SESSION } from "./events.ts";
import { shortHash } from "../../engine/files/short-hash.ts";

/** Captured before the preload script wraps these functions. */
const { chmodSync, copyFileSync, readdirSync, renameSync, statSync, writeFileSync } = fs;

export const FILE_BYTES_MAX = 256_000_000;
/**
 * Suffixes of a copy's companion files: one holds the original path, and the other marks that the file did
 * not exist.
 */
export const [PATH_ENDING, ABSENT_ENDING] = [".path", ".absent"];

/**
 * A hash that shows whether two processes have the same value for a variable, but is too short to reveal the
 * value.
 */
export const markOf = (name: string, value: string): string => shortHash(`${name}=${value}`, 6);

/**
 * Copies a file into the session folder. If neither a copy nor an `.absent` marker results, it was too large
 * or unreadable.
 *
 * @param withContents if `path` is a folder, copies each file in it
 */
export function keepFile(session: string, path: string, withContents = false): void {
  const copy = join(session, SESSION.files, shortHash(path, 16));
  try {
    const found = statSync(path, { throwIfNoEntry: false });
    if (withContents && found?.isDirectory() === true && !session.startsWith(path))
      for (const entry of readdirSync(path, { withFileTypes: true }))
        if (!entry.isSymbolicLink()) keepFile(session, join(path, entry.name), true);
    if (found !== undefined && !found.isFile()) return;
    writeFileSync(copy + PATH_ENDING, path, { flag: "wx", mode: 0o600 });
    if (found === undefined) return writeFileSync(copy + ABSENT_ENDING, "", { mode: 0o600 });
    if (found.size > FILE_BYTES_MAX) return;
    copyFileSync(path, `${copy}.tmp`, fs.constants.COPYFILE_FICLONE);
    chmodSync(`${copy}.tmp`, 0o600);
    renameSync(`${copy}.tmp`, copy);
  } catch {
    // Either the file was already copied, or `record` will report the missing copy.
  }
}
