/** The files that modules come from. Reading them takes no virtual time and leaves no trace on the simulated disk. */
import { type Entry, type FileTree, GONE } from "../../../../engine/world/disks/file-tree.ts";
import { ProjectFile } from "../../files/project-files.ts";
import { noteRead, readInputText, realInputPath, statInput } from "../../files/inputs.ts";

export interface ModuleFiles {
  /** Whether the path may differ from the project's, so that nothing known of it holds. */
  isChanged(path: string): boolean;
  kindOf(path: string): "file" | "folder" | null;
  read(path: string): string;
  realPath(path: string): string;
}

/** Those of this computer, taken to stay as they are while the simulator runs. */
export const projectFiles: ModuleFiles = {
  isChanged: () => false,
  kindOf(path) {
    try {
      const found = statInput(path);
      return found === undefined ? null : found.isDirectory() ? "folder" : "file";
    } catch {
      return null;
    }
  },
  read(path) {
    noteRead(path);
    const text = readInputText(path).replace(/^\uFEFF/, "");
    // JavaScript reads both line ends alike, but a program can see the text of its functions.
    return path.includes("/node_modules/") ? text : text.replaceAll("\r\n", "\n");
  },
  realPath: realInputPath,
};

/** Those of the project, below what a machine has written, moved or deleted. */
export function machineFiles(tree: FileTree): ModuleFiles {
  /** Undefined where the project shows through, and null where nothing is. */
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
