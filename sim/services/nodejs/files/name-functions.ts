/** The synchronous functions of `node:fs` that create, move and remove files and folders. */
import { dirname, join, resolve } from "node:path/posix";
import { type Entry, Folder, GONE, type Renaming } from "../../../engine/world/disks/file-tree.ts";
import { StoredFile } from "../../../engine/world/disks/stored-file.ts";
import type { ProgramInstance } from "../program-instance.ts";
import { modeOf, pathOf } from "./arguments.ts";
import { Device } from "./devices.ts";
import { fileError, type FileProblem, folderError } from "./file-error.ts";
import { entryOf, isNothing, namesFolder, type Place, type TreeWalk } from "./tree-walk.ts";
import { fsConstants } from "../host/constants.ts";

interface FolderOptions {
  readonly recursive?: boolean;
  readonly force?: boolean;
  readonly mode?: number | string | undefined;
}

const LETTERS = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789";
const RANDOM_LETTERS = 6;

type TwoPathOperation = (source: string, target: string, mode?: number) => FileProblem | undefined;

const nowMs = ({ machine }: ProgramInstance): number => machine.timers.now().wallMs;

function change(instance: ProgramInstance, ...renamings: readonly Renaming[]): void {
  if (instance.isOver) return;
  instance.machine.disk.files.change(renamings);
  for (const { folder } of renamings) folder.attributes.modifiedMs = nowMs(instance);
}

/**
 * Removes a name. A folder that overlays a host folder (`isOpen`) needs a tombstone, or the host's file would
 * show through.
 */
const without = ({ folder, name }: Place): Renaming => ({
  folder,
  name,
  entry: folder.isOpen ? GONE : null,
});

/**
 * Copies the host's entries into a folder that is being renamed, because they can be looked up only under its
 * old path.
 */
function detached(walk: TreeWalk, entry: Entry, path: string): Entry {
  if (!(entry instanceof Folder) || !entry.isOpen) return entry;
  const copy = new Folder(false, entry.attributes);
  for (const name of walk.list(entry, path)) {
    const inside = placeOf(walk, join(path, name), "rename").entry;
    if (inside !== null) copy.entries.set(name, detached(walk, inside, join(path, name)));
  }
  return copy;
}

function placeOf(walk: TreeWalk, path: string, syscall: string): Place {
  const place = walk.find(path);
  if (typeof place === "string") throw fileError(place, syscall, path);
  return place;
}

/** Turns an operation that returns an error code into an `fs` function whose error names both paths. */
function withTwoPaths(syscall: string, operation: TwoPathOperation) {
  return (from: unknown, to: unknown, mode?: number): void => {
    const [source, target] = [pathOf(from), pathOf(to)];
    const problem = operation(source, target, mode);
    if (problem !== undefined) throw fileError(problem, syscall, source, target);
  };
}

export function createNameFunctions(instance: ProgramInstance, walk: TreeWalk) {
  const { tree } = walk;

  function makeFolder(path: string, mode: number): void {
    // Strip trailing slashes, so that an existing file of that name still causes EEXIST.
    const place = walk.find(path.replace(/(?<=[^/])\/+$/, ""));
    if (typeof place === "string") throw fileError(place, "mkdir", path);
    const { folder, name, entry } = place;
    if (entry !== null) throw fileError("EEXIST", "mkdir", path);
    const attributes = tree.attributes(mode & ~instance.umask, nowMs(instance));
    change(instance, { folder, name, entry: new Folder(false, attributes) });
  }

  function remove(path: string, syscall: string): void {
    change(instance, without(placeOf(walk, path, syscall)));
  }

  const rename: TwoPathOperation = (source, target) => {
    const from = walk.find(source);
    if (typeof from === "string") return from;
    const to = walk.find(target);
    if (typeof to === "string") return to;
    const { entry } = from;
    if (entry === null) return "ENOENT";
    if (to.entry === entry) return undefined;
    if (namesFolder(target) && entry.kind === "file") return "ENOTDIR";
    if (to.entry instanceof Folder) {
      if (!(entry instanceof Folder)) return "EISDIR";
      if (walk.list(to.entry, target).length > 0) return "ENOTEMPTY";
    } else if (to.entry !== null && entry instanceof Folder) return "ENOTDIR";
    if (resolve(instance.folder, target).startsWith(`${resolve(instance.folder, source)}/`)) return "EINVAL";
    change(instance, without(from), { ...to, entry: detached(walk, entry, source) });
    return undefined;
  };

  const link: TwoPathOperation = (source, target) => {
    const from = walk.find(source);
    if (typeof from === "string") return from;
    if (from.entry === null) return "ENOENT";
    const to = walk.find(target);
    if (typeof to === "string") return to;
    if (to.entry !== null) return "EEXIST";
    if (namesFolder(target)) return "ENOENT";
    if (from.entry instanceof Folder) return "EPERM";
    change(instance, { ...to, entry: from.entry });
    return undefined;
  };

  const copyFile: TwoPathOperation = (source, target, mode = 0) => {
    const from = walk.find(source);
    if (typeof from === "string") return from;
    const { entry } = from;
    if (entry === null) return "ENOENT";
    if (!(entry instanceof StoredFile)) return "EISDIR";
    const to = walk.find(target);
    if (typeof to === "string") return to;
    const { entry: old } = to;
    if (old instanceof Folder || namesFolder(target)) return "EISDIR";
    if (old !== null && (mode & fsConstants.COPYFILE_EXCL) !== 0) return "EEXIST";
    if (old === entry || old instanceof Device || instance.isOver) return undefined;
    const permissions = modeOf(entry.attributes.mode, 0);
    // An existing file is overwritten in place, so a crash may leave a partial copy and none of the old
    // contents.
    const copy = old ?? new StoredFile(tree.attributes(permissions, nowMs(instance)));
    if (old === null) change(instance, { ...to, entry: copy });
    copy.truncate(0, tree.nowUs);
    tree.modify(copy, { mode: permissions, modifiedMs: nowMs(instance) });
    try {
      instance.machine.disk.takeRoom(entry.length);
    } catch {
      remove(target, "copyfile");
      return "ENOSPC";
    }
    tree.write(copy, 0, entry.read(0, entry.length));
    return undefined;
  };

  return {
    rename: withTwoPaths("rename", rename),
    link: withTwoPaths("link", link),
    copyFile: withTwoPaths("copyfile", copyFile),

    mkdir(path: unknown, options?: FolderOptions | number | string): string | undefined {
      const { recursive = false, mode: given }: FolderOptions =
        typeof options === "object" ? { ...options } : { mode: options };
      const mode = modeOf(given, 0o777);
      const name = pathOf(path);
      if (!recursive || name === "") {
        makeFolder(name, mode);
        return undefined;
      }
      const missing: string[] = [];
      for (let next = resolve(instance.folder, name); ; next = dirname(next)) {
        const entry = entryOf(walk.find(next));
        if (entry instanceof Folder) break;
        if (entry !== null) throw fileError(missing.length === 0 ? "EEXIST" : "ENOTDIR", "mkdir", name);
        missing.unshift(next);
      }
      for (const each of missing) makeFolder(each, mode);
      return missing[0];
    },

    mkdtemp(prefix: unknown): string {
      const random = Array.from(
        { length: RANDOM_LETTERS },
        () => LETTERS[Math.floor(instance.machine.random() * LETTERS.length)],
      );
      const path = pathOf(prefix) + random.join("");
      makeFolder(path, 0o700);
      return path;
    },

    unlink(path: unknown): void {
      const name = pathOf(path);
      if (walk.entryAt(name, "unlink") instanceof Folder) throw fileError("EISDIR", "unlink", name);
      remove(name, "unlink");
    },

    rmdir(path: unknown, options?: FolderOptions): void {
      const name = pathOf(path);
      const entry = walk.entryAt(name, "rmdir");
      if (!(entry instanceof Folder)) throw fileError("ENOTDIR", "rmdir", name);
      if (options?.recursive !== true && walk.list(entry, name).length > 0) {
        throw fileError("ENOTEMPTY", "rmdir", name);
      }
      remove(name, "rmdir");
    },

    rm(path: unknown, { recursive = false, force = false }: FolderOptions = {}): void {
      const name = pathOf(path);
      if (force && isNothing(walk.find(name))) return;
      const entry = walk.entryAt(name, "lstat");
      if (entry instanceof Folder && !recursive) throw folderError("rm", name);
      remove(name, "rm");
    },
  };
}
