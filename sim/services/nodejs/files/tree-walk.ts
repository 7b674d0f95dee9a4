/**
 * Resolves paths to files and folders. The simulated disk is an overlay: where it has no entry, the project's
 * files show through.
 */
import { isAbsolute, join, resolve, sep } from "node:path/posix";
import { type Entry, type FileTree, Folder, GONE } from "../../../engine/world/disks/file-tree.ts";
import { CAPTURE_FILE, OUTPUT_VARIABLE } from "../assertions/antithesis.ts";
import { fromPortable } from "../host/paths.ts";
import type { ProgramInstance } from "../program-instance.ts";
import { CaptureFile, Device, DEVICE_MODE, DEVICES, IdentityFile } from "./devices.ts";
import { type FileProblem, fileError } from "./file-error.ts";
import { createProjectFiles, PROJECT_AGE_MS, ProjectFile } from "./project-files.ts";

/** A name in a folder, whether or not an entry with that name exists. */
export interface Place {
  readonly folder: Folder;
  readonly name: string;
  /** Null if the folder has no entry with this name. */
  readonly entry: Entry | null;
}

export interface TreeWalk {
  readonly tree: FileTree;
  /** @returns an error code, such as ENOENT, if the parent folder cannot be reached */
  readonly find: (path: string) => Place | FileProblem;
  /** @throws the same error as Node if the path does not exist */
  entryAt(path: string, syscall: string): Entry;
  /** Returns the sorted names in a folder. */
  list(folder: Folder, path: string): string[];
}

const NAME_BYTES_MAX = 255;

/** A UTF-16 code unit takes at most three bytes in UTF-8, so short names need no byte count. */
const isTooLong = (name: string): boolean =>
  3 * name.length > NAME_BYTES_MAX && Buffer.byteLength(name) > NAME_BYTES_MAX;

/** A path with a trailing slash can only refer to a folder. */
export const namesFolder = (path: string): boolean => path.endsWith(sep);

/** Whether the lookup failed only because the path does not exist. */
export const isNothing = (place: Place | FileProblem): boolean =>
  typeof place === "string" ? place === "ENOENT" : place.entry === null;

/** Returns the file or folder that a lookup found, or null if it found none for any reason. */
export const entryOf = (place: Place | FileProblem): Entry | null =>
  typeof place === "string" ? null : place.entry;

export function createTreeWalk(instance: ProgramInstance): TreeWalk {
  const tree = instance.machine.disk.files;
  const project = createProjectFiles(instance.homes);
  const madeMs = instance.machine.timers.startMs - PROJECT_AGE_MS;
  const output = instance.env[OUTPUT_VARIABLE] ?? "";
  const capturePath = output === "" ? "" : resolve(instance.folder, output, CAPTURE_FILE);

  /**
   * Looks up a name in a folder. A project file is added to the simulated disk on first lookup, so that it
   * can be modified there.
   */
  function entryIn(folder: Folder, name: string, path: string): Entry | null {
    const entry = folder.entries.get(name);
    if (entry !== undefined) return entry === GONE ? null : entry;
    const own = (folder.isOpen && path !== capturePath ? firstEntryAt(path) : null) ?? givenEntryAt(path);
    if (own !== null) folder.entries.set(name, own);
    return own;
  }

  /**
   * The assertion capture file, the machine's configured folders, and all their parent folders exist from the
   * start.
   */
  function givenEntryAt(path: string): Entry | null {
    if (path === capturePath) return new CaptureFile(tree.attributes(DEVICE_MODE, madeMs));
    const isGiven =
      capturePath.startsWith(path + sep) ||
      instance.folders.some((each) => (each + sep).startsWith(path + sep));
    return isGiven ? new Folder(false, tree.attributes(0o777, madeMs)) : null;
  }

  function firstEntryAt(path: string): Entry | null {
    const source = DEVICES.get(path);
    if (source !== undefined) return new Device(source, tree.attributes(DEVICE_MODE, madeMs));
    const line = instance.identity.files.get(path);
    if (line !== undefined) return new IdentityFile(line, tree.attributes(0o444, madeMs));
    const found = project.find(path);
    if (found === null) return null;
    const attributes = tree.attributes(found.mode, madeMs);
    return found.kind === "folder"
      ? new Folder(true, attributes)
      : new ProjectFile(path, found.size, attributes);
  }

  function find(given: string): Place | FileProblem {
    // An empty path would otherwise resolve to the working directory.
    if (given === "") return "ENOENT";
    const names = (isAbsolute(given) ? fromPortable(given) : instance.folder + sep + given).split(sep);
    const above: Place[] = [];
    let place: Place = { folder: tree.root, name: "", entry: tree.root };
    let at = "/";
    for (const name of names) {
      if (name === "") continue;
      const { entry } = place;
      if (entry === null) return "ENOENT";
      if (entry.kind === "file") return "ENOTDIR";
      if (isTooLong(name)) return "ENAMETOOLONG";
      at = at === sep || name.startsWith(".") ? join(at, name) : at + sep + name;
      if (name === "..") place = above.pop() ?? place;
      else if (name !== ".") {
        above.push(place);
        place = { folder: entry, name, entry: entryIn(entry, name, at) };
      }
    }
    return namesFolder(given) && place.entry?.kind === "file" ? "ENOTDIR" : place;
  }

  return {
    tree,
    find,
    entryAt(path, syscall) {
      const place = find(path);
      if (typeof place === "string") throw fileError(place, syscall, path);
      if (place.entry === null) throw fileError("ENOENT", syscall, path);
      return place.entry;
    },
    list(folder, path) {
      const below = folder.isOpen ? project.list(fromPortable(resolve(instance.folder, path))) : [];
      const names = new Set(below.filter((name) => folder.entries.get(name) !== GONE));
      for (const [name, entry] of folder.entries) if (entry !== GONE) names.add(name);
      return [...names].sort();
    },
  };
}
