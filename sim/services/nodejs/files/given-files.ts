/**
 * Implements the machine file option `files`, which overrides the initial contents of some files on a
 * simulated machine.
 */
import { basename, dirname } from "node:path/posix";
import { Folder, GONE } from "../../../engine/world/disks/file-tree.ts";
import type { ProgramInstance } from "../program-instance.ts";
import { statInput } from "./inputs.ts";
import { PROJECT_AGE_MS, ProjectFile } from "./project-files.ts";
import { createTreeWalk, entryOf } from "./tree-walk.ts";

/**
 * Maps a path on the simulated machine to the host file with its contents, or to null to hide the file. All
 * paths are absolute.
 */
export type GivenFiles = ReadonlyMap<string, string | null>;

/**
 * Puts the files on the machine's disk, except at paths that the machine wrote or removed before a restart.
 */
export function placeGivenFiles(instance: ProgramInstance, files: GivenFiles): void {
  const { tree, find } = createTreeWalk(instance);
  const madeMs = instance.machine.timers.startMs - PROJECT_AGE_MS;

  function folderAt(path: string): Folder | undefined {
    const entry = entryOf(find(path));
    if (entry !== null) return entry.kind === "file" ? undefined : entry;
    const above = folderAt(dirname(path));
    if (above === undefined || above.entries.has(basename(path))) return undefined;
    const folder = new Folder(true, tree.attributes(0o777, madeMs));
    above.entries.set(basename(path), folder);
    return folder;
  }

  for (const [path, copy] of files) {
    const folder = folderAt(dirname(path));
    if (folder?.isOpen !== true || folder.entries.has(basename(path))) continue;
    const file = (from: string): ProjectFile =>
      new ProjectFile(from, statInput(from)?.size ?? 0, tree.attributes(0o644, madeMs));
    folder.entries.set(basename(path), copy === null ? GONE : file(copy));
  }
}
