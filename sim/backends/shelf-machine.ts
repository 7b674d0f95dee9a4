/** A machine that is no program of the user's own, ready for all runs of this process. */
import { fileURLToPath } from "node:url";
import { packageFile } from "../files/package-files.ts";
import { loadProgram, type Program } from "../nodejs/program/program.ts";

export interface ShelfRun {
  /** Whether anything may still go wrong by chance. */
  readonly isTroubled: () => boolean;
}

/** Prepares a run, and returns what the machine executes in each of its lives. */
export type ShelfMachine = ((run: ShelfRun) => Program) & {
  /** What its user should know about how it was loaded. */
  readonly notes?: readonly string[];
};

/** A program of the package's own, for a simulated machine: the names are those of `bundle.js`. */
export function loadShelfProgram(
  name: "http-server" | "postgres-server" | "installed-server",
): Promise<Program> {
  return loadProgram(fileURLToPath(packageFile(`dist/bundle/${name}.js`)), { isHarness: true });
}
