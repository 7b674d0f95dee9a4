/** What a server reads besides its own files, as for `COPY … FROM`. Results on disk depend on it, as on what programs read. */
import { statSync } from "node:fs";
import { listInput, noteInput, noteUnknownInput } from "../../nodejs/files/inputs.ts";

/** Each command would have to read a larger file, only to see that it is the same. */
const BYTES_MAX = 2 ** 30;

/** @param path absolute: a file or folder that it has opened, or looked for in vain */
export function noteServerInput(path: string): void {
  try {
    const found = statSync(path, { throwIfNoEntry: false });
    if (found === undefined || (found.isFile() && found.size <= BYTES_MAX)) noteInput(path);
    else if (found.isDirectory()) listInput(path);
    else noteUnknownInput();
  } catch {
    // Such as a folder that we may not enter. The error is what counts then.
    noteInput(path);
  }
}
