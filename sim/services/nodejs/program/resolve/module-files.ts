/**
 * The file access that the module loader uses. It takes no simulated time and does not touch the simulated
 * disk.
 */
import { type Entry, type FileTree, GONE } from "../../../../engine/world/disks/file-tree.ts";
import { ProjectFile } from "../../files/project-files.ts";
import { noteRead, readInputText, realInputPath, statInput } from "../../files/inputs.ts";
import { memoized } from "../../../../engine/kernel/collections.ts";
import { tryOr } from "../../../../engine/kernel/try-or.ts";

export interface ModuleFiles {
  /**
   * Whether the simulated machine may have changed this path, in which case memoized results do not apply.
   */
  isChanged(path: string): boolean;
  kindOf(path: string): "file" | "folder" | null;
  read(path: string): string;
  realPath(path: string): string;
}

/** The files and folders found in installed packages, which many modules look up again. */
const kinds = new Map<string, "file" | "folder">();
const realPaths = new Map<string, string>();

const isOfPackages = (path: string): boolean => path.includes("/node_modules");

/** The host's files, which are assumed not to change while the simulator runs. */
export const projectFiles: ModuleFiles = {
  isChanged: () => false,
  kindOf(path) {
    const known = kinds.get(path);
    const found = known === undefined ? tryOr(() => statInput(path), undefined) : undefined;
    if (found === undefined) return known ?? null;
    const kind = found.isDirectory() ? "folder" : "file";
    if (isOfPackages(path)) kinds.set(path, kind);
    return kind;
  },
  read(path) {
    noteRead(path);
    const text = readInputText(path).replace(/^\uFEFF/, "");
    // Normalize CRLF, because a program could see the line endings through `Function.prototype.toString`.
    return path.includes("/node_modules/") ? text : text.replaceAll("\r\n", "\n");
  },
  realPath: (path) =>
    isOfPackages(path) ? memoized(realPaths, path, () => realInputPath(path)) : realInputPath(path),
};

/** The project's files, overlaid with whatever a simulated machine has written, moved or deleted. */
export function machineFiles(tree: FileTree): ModuleFiles {
  /**
   * Returns the machine's own entry at `path`, null if the path does not exist, or undefined if the host's
   * file applies.
   */
  function changeAt(path: string): Entry | null | undefined {
    let entry: Entry = tree.root;
    for (let start = 1, end = 0; start < path.length; start = end + 1) {
      if (entry.kind === "file") return null;
      end = path.indexOf("/", start);
      if (end < 0) end = path.length;
      const next: Entry | typeof GONE | undefined = entry.entries.get(path.slice(start, end));
      if (next === undefined) return entry.isOpen ? undefined : null;
      if (next === GONE) return null;
      entry = next;
    }
    return entry instanceof ProjectFile && entry.copyOf === path ? undefined : entry;
  }

  return {
    isChanged: (path) => changeAt(path) !== undefined,
    kindOf(path) {
      const entry = changeAt(path);
      return entry === undefined ? projectFiles.kindOf(path) : (entry?.kind ?? null);
    },
    read(path) {
      const entry = changeAt(path);
      return entry?.kind === "file"
        ? new TextDecoder().decode(entry.read(0, Infinity))
        : projectFiles.read(path);
    },
    realPath: (path) => (changeAt(path) === undefined ? projectFiles.realPath(path) : path),
  };
}
