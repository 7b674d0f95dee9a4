import { visible } from "../campaign/report/text/visible.ts";
import { type Content, makeFolder, writeFileWhole } from "../engine/files/write-file.ts";
import { UsageError } from "./usage-error.ts";

const WORDS: Readonly<Record<string, string>> = {
  EACCES: "permission denied",
  EPERM: "permission denied",
  EROFS: "the disk is read-only",
  ENOSPC: "the disk is full",
  EDQUOT: "the disk quota is used up",
  ENOTDIR: "a part of the path is not a folder",
  EISDIR: "it is a folder",
  ENOENT: "the folder does not exist and cannot be made",
};

export const isNoRoom = (error: unknown): error is NodeJS.ErrnoException =>
  ["ENOSPC", "EDQUOT"].includes((error as NodeJS.ErrnoException | null)?.code ?? "");

/** One line about a file or folder that could not be written. */
export function writeProblem(path: string, error: unknown, advice = ""): string {
  const { code = "", message } = error as NodeJS.ErrnoException;
  return visible(`cannot write ${path}: ${WORDS[code] ?? message}${advice === "" ? "" : `; ${advice}`}`);
}

/** Writes a file whole. @returns a line if that failed, otherwise none */
export async function tryWrite(path: string, content: Content, advice = ""): Promise<string[]> {
  try {
    await writeFileWhole(path, content);
    return [];
  } catch (error) {
    return [writeProblem(path, error, advice)];
  }
}

/** Makes a folder, or throws a UsageError. */
export function requireWritableFolder(folder: string): void {
  try {
    makeFolder(folder);
  } catch (error) {
    throw new UsageError(writeProblem(folder, error));
  }
}
