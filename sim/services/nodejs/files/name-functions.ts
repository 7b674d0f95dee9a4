/** The synchronous functions of `node:fs` that create, move and remove files and folders. */
import { dirname, join, resolve } from "node:path/posix";
import { type Entry, Folder, GONE, type Renaming } from "../../../engine/world/disks/file-tree.ts";
import { StoredFile } from "../../../engine/world/disks/stored-file.ts";
import type { ProgramInstance } from "../program-instance.ts";
import { modeOf, pathOf } from "./arguments.ts";
import { Device } from "./devices.ts";
import { fileError, folderError } from "./file-error.ts";
import { isNothing, namesFolder, type Place, type TreeWalk } from "./tree-walk.ts";
import { fsConstants } from "../host/constants.ts";

interface FolderOptions {
  readonly recursive?: boolean;
  readonly withFileTypes?: boolean;
  readonly force?: boolean;
  readonly mode?: number;
}

const LETTERS = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789";
const RANDOM_LETTERS = 6;

export function createNameFunctions(instance: ProgramInstance, walk: TreeWalk) {
  const { tree } = walk;
  const nowMs = (): number => instance.machine.timers.now().wallMs;

  function placeOf(path: string, syscall: string, dest?: string): Place {
    const place = walk.find(path);
    if (typeof place === "string") throw fileError(place, syscall, path, dest);
    return place;
  }

  function change(...renamings: readonly Renaming[]): void {
    if (instance.isOver) return;
    tree.change(renamings);
    for (const { folder } of renamings) folder.attributes.modifiedMs = nowMs();
  }

  /** Removes a name. A folder that overlays a host folder (`isOpen`) needs a tombstone, or the host's file would show through. */
  const without = ({ folder, name }: Place): Renaming => ({
    folder,
    name,
    entry: folder.isOpen ? GONE : null,
  });

  /** Copies the host's entries into a folder that is being renamed, because they can be looked up only under its old path. */
  function closed(entry: Entry, path: string): Entry {
    if (!(entry instanceof Folder) || !entry.isOpen) return entry;
    const copy = new Folder(false, entry.attributes);
    for (const name of walk.list(entry, path)) {
      const inside = placeOf(join(path, name), "rename").entry;
      if (inside !== null) copy.entries.set(name, closed(inside, join(path, name)));
    }
    return copy;
  }

  function makeFolder(path: string, mode: number): void {
    // Strip trailing slashes, so that an existing file of that name still causes EEXIST.
    const place = walk.find(path.replace(/(?<=[^/])\/+$/, ""));
    if (typeof place === "string") throw fileError(place, "mkdir", path);
    const { folder, name, entry } = place;
    if (entry !== null) throw fileError("EEXIST", "mkdir", path);
    change({ folder, name, entry: new Folder(false, tree.attributes(mode & ~instance.umask, nowMs())) });
  }

  function remove(path: string, syscall: string): void {
    change(without(placeOf(path, syscall)));
  }

  const own = {
    mkdir(path: unknown, options?: FolderOptions | number | string): string | undefined {
      const { recursive = false, mode: given } = (
        typeof options === "object" ? { ...options } : { mode: options }
      ) as { readonly recursive?: boolean; readonly mode?: number | string };
      const mode = modeOf(given, 0o777);
      const name = pathOf(path);
      if (!recursive || name === "") {
        makeFolder(name, mode);
        return undefined;
      }
      const missing: string[] = [];
      for (let next = resolve(instance.folder, name); ; next = dirname(next)) {
        const place = walk.find(next);
        if (typeof place !== "string" && place.entry !== null) {
          if (place.entry instanceof Folder) break;
          throw fileError(missing.length === 0 ? "EEXIST" : "ENOTDIR", "mkdir", name);
        }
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

    rename(from: unknown, to: unknown): void {
      const [source, target] = [pathOf(from), pathOf(to)];
      const old = placeOf(source, "rename", target);
      const place = walk.find(target);
      if (typeof place === "string") throw fileError(place, "rename", source, target);
      const { entry } = old;
      if (entry === null) throw fileError("ENOENT", "rename", source, target);
      if (place.entry === entry) return;
      if (namesFolder(target) && entry.kind === "file") throw fileError("ENOTDIR", "rename", source, target);
      if (place.entry !== null) {
        const isFolder = entry instanceof Folder;
        if (!(place.entry instanceof Folder)) {
          if (isFolder) throw fileError("ENOTDIR", "rename", source, target);
        } else if (!isFolder) throw fileError("EISDIR", "rename", source, target);
        else if (walk.list(place.entry, target).length > 0) {
          throw fileError("ENOTEMPTY", "rename", source, target);
        }
      }
      if (resolve(instance.folder, target).startsWith(`${resolve(instance.folder, source)}/`)) {
        throw fileError("EINVAL", "rename", source, target);
      }
      change(without(old), { folder: place.folder, name: place.name, entry: closed(entry, source) });
    },

    link(from: unknown, to: unknown): void {
      const [source, target] = [pathOf(from), pathOf(to)];
      const { entry } = placeOf(source, "link", target);
      if (entry === null) throw fileError("ENOENT", "link", source, target);
      const place = walk.find(target);
      if (typeof place === "string") throw fileError(place, "link", source, target);
      if (place.entry !== null) throw fileError("EEXIST", "link", source, target);
      if (namesFolder(target)) throw fileError("ENOENT", "link", source, target);
      if (entry instanceof Folder) throw fileError("EPERM", "link", source, target);
      change({ ...place, entry });
    },

    copyFile(from: unknown, to: unknown, mode = 0): void {
      const [source, target] = [pathOf(from), pathOf(to)];
      const place = walk.find(source);
      if (typeof place === "string" || place.entry === null) {
        throw fileError(typeof place === "string" ? place : "ENOENT", "copyfile", source, target);
      }
      const { entry } = place;
      if (!(entry instanceof StoredFile)) throw fileError("EISDIR", "copyfile", source, target);
      const into = walk.find(target);
      if (typeof into === "string") throw fileError(into, "copyfile", source, target);
      const { folder, name, entry: old } = into;
      if (old instanceof Folder || namesFolder(target)) throw fileError("EISDIR", "copyfile", source, target);
      if (old !== null && (mode & fsConstants.COPYFILE_EXCL) !== 0) {
        throw fileError("EEXIST", "copyfile", source, target);
      }
      if (old === entry || old instanceof Device || instance.isOver) return;
      const permissions = modeOf(entry.attributes.mode, 0);
      // An existing file is overwritten in place, so a crash may leave a partial copy and none of the old contents.
      const copy = old ?? new StoredFile(tree.attributes(permissions, nowMs()));
      if (old === null) change({ folder, name, entry: copy });
      copy.truncate(0, tree.nowUs);
      tree.modify(copy, { mode: permissions, modifiedMs: nowMs() });
      try {
        instance.machine.disk.takeRoom(entry.length);
      } catch {
        remove(target, "copyfile");
        throw fileError("ENOSPC", "copyfile", source, target);
      }
      tree.write(copy, 0, entry.read(0, entry.length));
    },
  };
  return own;
}
