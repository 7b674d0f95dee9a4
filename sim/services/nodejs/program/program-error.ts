import { statSync } from "node:fs";
import { hostPath } from "../host/paths.ts";

/** A program that cannot be loaded. The message is one line that begins with the file, and the place in it if there is one. */
export class ProgramError extends Error {
  override readonly name = "ProgramError";
}

/** @throws ProgramError when nothing at this path, which is absolute, can be a program */
export function requireFile(path: string): void {
  const found = statSync(hostPath(path), { throwIfNoEntry: false });
  if (found === undefined) throw new ProgramError(`${path}: there is no such file`);
  if (!found.isFile()) {
    throw new ProgramError(`${path}: this is a folder; name the file in it where the program begins`);
  }
}
