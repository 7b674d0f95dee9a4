import { statSync } from "node:fs";
import { hostPath } from "../host/paths.ts";

/**
 * Thrown when a program cannot be loaded. The message is one line that starts with the file and, if known,
 * the line and column.
 */
export class ProgramError extends Error {
  override readonly name = "ProgramError";
}

/** @throws ProgramError unless the absolute `path` is an existing file */
export function requireFile(path: string): void {
  const found = statSync(hostPath(path), { throwIfNoEntry: false });
  if (found === undefined) throw new ProgramError(`${path}: there is no such file`);
  if (!found.isFile()) {
    throw new ProgramError(`${path}: this is a folder; name the file in it where the program begins`);
  }
}
