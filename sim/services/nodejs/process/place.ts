/** Where a program works, and what others may do with the files that it makes. */
import fs from "node:fs";
import { resolve } from "node:path";
import { Folder } from "../../../engine/world/disks/file-tree.ts";
import { fileError } from "../files/file-error.ts";
import { createTreeWalk } from "../files/tree-walk.ts";
import type { ProgramInstance } from "../program-instance.ts";

const MASK_MAX = 0o777;

/** Node says what is wrong, in its own words: of the mode of a file, since a thread may not set its mask. */
function refuseMask(given: number | string): void {
  try {
    fs.chmodSync("", given);
  } catch (error) {
    (error as Error).message = (error as Error).message.replace("mode", "mask");
    throw error;
  }
}

export function createPlace(instance: ProgramInstance) {
  return {
    cwd: () => instance.folder,

    chdir(given: string): void {
      // Node says what is wrong, in its own words.
      if (typeof given !== "string") process.chdir(given);
      const place = createTreeWalk(instance).find(given);
      const problem = typeof place === "string" ? place : place.entry === null ? "ENOENT" : null;
      if (problem !== null) throw fileError(problem, "chdir", instance.folder, given);
      if (!((place as { entry: unknown }).entry instanceof Folder)) {
        throw fileError("ENOTDIR", "chdir", instance.folder, given);
      }
      instance.folder = resolve(instance.folder, given);
    },

    umask(given?: number | string): number {
      const before = instance.umask;
      if (given === undefined) return before;
      const mask = typeof given === "string" && /^[0-7]+$/.test(given) ? Number.parseInt(given, 8) : given;
      if (typeof mask !== "number" || !Number.isInteger(mask) || mask < 0) refuseMask(given);
      instance.umask = (mask as number) & MASK_MAX;
      return before;
    },
  };
}
