/**
 * Tracks outside files that a server reads, as in `COPY … FROM`, so that stored results are invalidated when
 * those files change.
 */
import { statSync } from "node:fs";
import { listInput, noteInput, noteUnknownInput } from "../../nodejs/files/inputs.ts";

/** Larger files are not tracked, because every command would have to reread them to check for changes. */
const BYTES_MAX = 2 ** 30;

/** @param path the absolute path of a file or folder that the server opened or tried to open */
export function noteServerInput(path: string): void {
  try {
    const found = statSync(path, { throwIfNoEntry: false });
    if (found === undefined || (found.isFile() && found.size <= BYTES_MAX)) noteInput(path);
    else if (found.isDirectory()) listInput(path);
    else noteUnknownInput();
  } catch {
    // The path is inaccessible, for example for lack of permission. The error itself is then recorded as the
    // input.
    noteInput(path);
  }
}
