/** The synchronous functions of `node:fs` that read and change metadata. */
import fs from "node:fs";
import { join, resolve } from "node:path/posix";
import { Folder } from "../../../engine/world/disks/file-tree.ts";
import type { ProgramInstance } from "../program-instance.ts";
import { modeOf, optionsOf, pathOf, timeOf } from "./arguments.ts";
import { fileError } from "./file-error.ts";
import { ProjectFile } from "./project-files.ts";
import { direntOf, statsOf } from "./stats.ts";
import { entryOf, isNothing, type TreeWalk } from "./tree-walk.ts";
import { inputExists, realInputPath } from "./inputs.ts";
import { fsConstants } from "../host/constants.ts";
import { tryOr } from "../../../engine/kernel/try-or.ts";

interface StatOptions {
  readonly bigint?: boolean;
  readonly throwIfNoEntry?: boolean;
}

interface ListOptions {
  readonly recursive?: boolean;
  readonly withFileTypes?: boolean;
}

export function createEntryFunctions(instance: ProgramInstance, walk: TreeWalk) {
  const stat = (path: unknown, options: StatOptions = {}, syscall = "stat"): unknown => {
    const name = pathOf(path);
    const place = walk.find(name);
    if (typeof place !== "string" && place.entry !== null) return statsOf(place.entry, options ?? {});
    const isMissing = isNothing(place) || (place === "ENOTDIR" && QUIET_BELOW_FILES.has(syscall));
    if (isMissing && options?.throwIfNoEntry === false) return undefined;
    return statsOf(walk.entryAt(name, syscall), options ?? {});
  };

  const utimes = (path: unknown, accessed: unknown, modified: unknown): void => {
    const times = { accessedMs: timeOf(accessed), modifiedMs: timeOf(modified) };
    walk.tree.modify(walk.entryAt(pathOf(path), "utime"), times);
  };
  const chmod = (path: unknown, mode: number | string): void => {
    const entry = walk.entryAt(pathOf(path), "chmod");
    walk.tree.modify(entry, { mode: (entry.attributes.mode & fsConstants.S_IFMT) | modeOf(mode, 0) });
  };
  const chown = (path: unknown): void => void walk.entryAt(pathOf(path), "chown");

  return {
    stat,

    statfs(path: unknown, { bigint = false }: StatOptions = {}): unknown {
      walk.entryAt(pathOf(path), "statfs");
      const parts = Object.entries(FILE_SYSTEM).map(([name, value]) => [
        name,
        bigint ? BigInt(value) : value,
      ]);
      return Object.assign(Object.create(FILE_SYSTEM_CLASS) as object, Object.fromEntries(parts));
    },

    lstat: (path: unknown, options?: StatOptions): unknown => stat(path, options, "lstat"),

    access(path: unknown, wanted = fsConstants.F_OK): void {
      const name = pathOf(path);
      const { mode } = walk.entryAt(name, "access").attributes;
      const owned = mode >> OWNER_BITS;
      if ((owned & wanted) !== wanted) throw fileError("EACCES", "access", name);
    },

    readdir(path: unknown, options?: unknown): unknown[] {
      const { recursive = false, withFileTypes = false } = optionsOf<ListOptions>(options);
      const top = pathOf(path);
      const list = (folder: string, prefix: string): unknown[] => {
        const entry = walk.entryAt(folder, "scandir");
        if (!(entry instanceof Folder)) throw fileError("ENOTDIR", "scandir", folder);
        return walk.list(entry, folder).flatMap((name) => {
          const inside = withFileTypes || recursive ? entryOf(walk.find(join(folder, name))) : null;
          const seen = withFileTypes && inside !== null ? direntOf(name, folder, inside) : join(prefix, name);
          const isDeep = recursive && inside instanceof Folder;
          return isDeep ? [seen, ...list(join(folder, name), join(prefix, name))] : [seen];
        });
      };
      return list(top, "");
    },

    realpath(path: unknown): string {
      const name = resolve(instance.folder, pathOf(path));
      const entry = walk.entryAt(name, "lstat");
      const isProject = entry instanceof ProjectFile || (entry instanceof Folder && entry.isOpen);
      return isProject && inputExists(name) ? realInputPath(name) : name;
    },

    readlink(path: unknown): string {
      const name = pathOf(path);
      walk.entryAt(name, "readlink");
      throw fileError("EINVAL", "readlink", name);
    },

    utimes,
    lutimes: utimes,
    chmod,
    lchmod: chmod,
    chown,
    lchown: chown,
  };
}

/** The bit offset of the owner's permissions in a file mode. Programs run as the owner of every file. */
const OWNER_BITS = 6;

/** The result of `statfs`: a typical disk with plenty of free space. */
const FILE_SYSTEM = {
  type: 61_267,
  bsize: 4096,
  blocks: 16_777_216,
  bfree: 8_388_608,
  bavail: 8_388_608,
  files: 4_194_304,
  ffree: 4_000_000,
};
const FILE_SYSTEM_CLASS = Object.getPrototypeOf(fs.statfsSync("/")) as object;

/**
 * The stat functions for which `throwIfNoEntry: false` also suppresses ENOTDIR. This varies between Node
 * versions.
 */
const QUIET_BELOW_FILES: ReadonlySet<string> = new Set(
  (["stat", "lstat"] as const).filter((name) => {
    const path = `${process.execPath}/nowhere`;
    return tryOr(() => fs[`${name}Sync`](path, { throwIfNoEntry: false }) === undefined, false);
  }),
);
