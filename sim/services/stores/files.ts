/** Tracks file changes on a program's simulated disk, which initially shows the project's files. */
import { type Entry, type FileTree, Folder, GONE } from "../../engine/world/disks/file-tree.ts";
import { StoredFile } from "../../engine/world/disks/stored-file.ts";
import { UnavailableError } from "../backends/store-access.ts";
import { Device, IdentityFile } from "../nodejs/files/devices.ts";
import { createProjectFiles, ProjectFile, readProjectFile } from "../nodejs/files/project-files.ts";
import { fsOf, type ProgramInstance, runningInstance } from "../nodejs/program-instance.ts";
import { sqliteOn } from "../nodejs/sqlite/gate.ts";
import { contentOf, patternOf, type Rows, Snapshot, type Store, undoSteps } from "./store.ts";
import { dirname, relative } from "../nodejs/host/paths.ts";

export interface ProgramDisk {
  readonly tree: FileTree;
  /** The folder that contains the program, and its working directory. */
  readonly homes: readonly [string, string];
  /** Returns a counter that increases with each write, start and crash. */
  readonly version: () => number;
}

/**
 * Returns the program that is handling the current event on this disk's machine. @throws UnavailableError if
 * it is down
 */
export function runningOn(tree: FileTree): ProgramInstance {
  const instance = runningInstance();
  if (instance?.isOver !== false || instance.machine.disk.files !== tree)
    throw new UnavailableError("it is down");
  return instance;
}

/**
 * Whether a file need not be saved because the simulator can recreate it, like a device or an unchanged
 * project file.
 */
export const isGiven = (entry: Entry, path: string, { isOpen }: Folder): boolean =>
  entry instanceof Device ||
  entry instanceof IdentityFile ||
  (isOpen && entry instanceof ProjectFile && entry.copyOf === path);

/**
 * @returns a function that restores the disk to its current state. No program may have a file open when it is
 * called.
 */
export function saveDisk(tree: FileTree): () => void {
  const saved = copyOf(tree.root, "");
  return () => {
    tree.clear();
    tree.root = copyOf(saved, "");
  };
}

function copyOf(folder: Folder, at: string): Folder {
  const copy = new Folder(folder.isOpen, { ...folder.attributes });
  for (const [name, entry] of folder.entries) {
    if (entry === GONE) copy.entries.set(name, GONE);
    else if (entry instanceof Folder) copy.entries.set(name, copyOf(entry, `${at}/${name}`));
    else if (!isGiven(entry, `${at}/${name}`, folder)) {
      const file = new StoredFile({ ...entry.attributes });
      file.append(entry.read(0, Infinity));
      file.makeSafe();
      copy.entries.set(name, file);
    }
  }
  return copy;
}

export function openFiles({ tree, homes, version }: ProgramDisk): Store {
  const project = createProjectFiles(homes);
  const snapshot = new Snapshot();
  const listed = new Map<string, readonly string[]>();
  /**
   * The file at each path that differed from the project at the last `take`. Null marks a deleted project
   * file.
   */
  let before = new Map<string, StoredFile | null>();
  const modified = new Set<Entry>();
  tree.observe({ modified: (entry) => modified.add(entry), renaming() {} });
  let lastSeen: ProgramInstance | null = null;

  function projectFilesAt(path: string): readonly string[] {
    if (!listed.has(path)) {
      const found = project.find(path);
      const below =
        found?.kind === "folder"
          ? project.list(path).flatMap((name) => projectFilesAt(`${path}/${name}`))
          : [];
      listed.set(path, found?.kind === "file" ? [path] : below);
    }
    return listed.get(path) as readonly string[];
  }

  function* filesIn(folder: Folder, at: string): Generator<[string, StoredFile | null]> {
    for (const [name, entry] of folder.entries) {
      const path = `${at}/${name}`;
      const hidesProject = entry === GONE || (entry instanceof Folder && folder.isOpen && !entry.isOpen);
      if (hidesProject) for (const hidden of projectFilesAt(path)) yield [hidden, null];
      if (entry instanceof Folder) yield* filesIn(entry, path);
      else if (entry !== GONE && !isGiven(entry, path, folder)) yield [path, entry];
    }
  }

  /** @param file the stored file, null if it was deleted, or undefined to use the project's original */
  function rowsOf(path: string, file: StoredFile | null | undefined): Rows | null {
    if (file === null || (file === undefined && project.find(path)?.kind !== "file")) return null;
    const name = path.startsWith(`${homes[1]}/`) ? relative(homes[1], path) : path;
    return {
      stored: [Buffer.from(file?.read(0, Infinity) ?? readProjectFile(path)).toString("latin1")],
      describe: (stored) => ({
        table: `${patternOf(dirname(name))}/`,
        row: { path: name, content: contentOf(Buffer.from(stored, "latin1")) },
        keyFields: ["path"],
      }),
    };
  }

  return {
    version,
    take() {
      const now = new Map(filesIn(tree.root, ""));
      // A crash changes files without notifying observers, so all files must be compared after one.
      const mayHaveCrashed = lastSeen?.isOver !== false;
      for (const path of new Set([...before.keys(), ...now.keys()])) {
        const file = now.get(path);
        if (file === before.get(path) && !mayHaveCrashed && !modified.has(file as Entry)) continue;
        if (sqliteOn(tree).files.has(path.replace(/-(?:wal|shm|journal)$/, ""))) continue;
        const original = before.has(path) || snapshot.places.has(path) ? null : rowsOf(path, undefined);
        if (original !== null) snapshot.places.set(path, original);
        snapshot.update(path, rowsOf(path, file));
      }
      before = now;
      modified.clear();
      lastSeen = runningInstance()?.machine.disk.files === tree ? runningInstance() : null;
      return snapshot.take();
    },
    /** Restores the files but keeps new folders, since a program may remember that it has created them. */
    undo(changes) {
      const { mkdirSync, rmSync, writeFileSync } = fsOf(runningOn(tree));
      for (const [path, { removed }] of undoSteps(changes)) {
        if (removed[0] === undefined) rmSync(path, { force: true });
        else {
          mkdirSync(dirname(path), { recursive: true });
          writeFileSync(path, removed[0], "latin1");
        }
      }
    },
    load(tablesOf) {
      const files = [...tablesOf("files")].filter(([path]) => !sqliteOn(tree).files.has(path));
      for (const [path, [base64 = ""]] of files) {
        const { mkdirSync, writeFileSync } = fsOf(runningOn(tree));
        mkdirSync(dirname(path), { recursive: true });
        writeFileSync(path, base64, "base64");
      }
    },
    save: () => saveDisk(tree),
  };
}
