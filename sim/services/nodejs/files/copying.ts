/**
 * Implements `fs.cp`, which copies files and folders recursively. Its `filter` option may return a boolean or
 * a promise.
 */
import { dirname, join, resolve, sep } from "node:path/posix";
import { isPromise } from "node:util/types";
import { Folder } from "../../../engine/world/disks/file-tree.ts";
import { codedError } from "../coded-error.ts";
import type { ProgramInstance } from "../program-instance.ts";
import { pathOf } from "./arguments.ts";
import { folderError } from "./file-error.ts";
import type { createNameFunctions } from "./name-functions.ts";
import { entryOf, type TreeWalk } from "./tree-walk.ts";
import { osConstants } from "../host/constants.ts";

interface CopyOptions {
  readonly recursive?: boolean;
  readonly force?: boolean;
  readonly errorOnExist?: boolean;
  readonly preserveTimestamps?: boolean;
  readonly mode?: number;
  readonly filter?: (source: string, target: string) => unknown;
}

const PROBLEMS = {
  EINVAL: ["Invalid src or dest", "EINVAL"],
  EEXIST: ["Target already exists", "EEXIST"],
  DIR_TO_NON_DIR: ["Cannot overwrite non-directory with directory", "EISDIR"],
  NON_DIR_TO_DIR: ["Cannot overwrite directory with non-directory", "ENOTDIR"],
} as const;

function copyError(kind: keyof typeof PROBLEMS, why: string, path: string): Error {
  const [what, problem] = PROBLEMS[kind];
  const code = `ERR_FS_CP_${kind}`;
  const error = new Error(`${what}: cp returned ${problem} (${why}) ${path}`);
  return Object.assign(error, { code, errno: osConstants.errno[problem], syscall: "cp", path });
}

export function createCopying(
  instance: ProgramInstance,
  walk: TreeWalk,
  names: Pick<ReturnType<typeof createNameFunctions>, "copyFile" | "mkdir" | "unlink">,
) {
  /**
   * Copies a file or folder. Yields each result of the `filter` option, which the caller awaits if needed and
   * passes back.
   */
  function* copy(source: string, target: string, options: CopyOptions): Generator<unknown, void, boolean> {
    const { recursive = false, force = true, filter, mode } = options;
    if (filter !== undefined && !(yield filter(source, target))) return;
    const entry = walk.entryAt(source, "cp");
    const old = entryOf(walk.find(target));
    const isFolder = entry instanceof Folder;
    if (old === entry) throw copyError("EINVAL", "src and dest cannot be the same", target);
    if (old !== null && isFolder !== old instanceof Folder) {
      const [from, to] = isFolder ? ["directory", "non-directory"] : ["non-directory", "directory"];
      const why = `cannot overwrite ${to} ${target} with ${from} ${source}`;
      throw copyError(isFolder ? "DIR_TO_NON_DIR" : "NON_DIR_TO_DIR", why, target);
    }
    if (isFolder && resolve(instance.folder, target).startsWith(resolve(instance.folder, source) + sep)) {
      throw copyError("EINVAL", `cannot copy ${source} to a subdirectory of self ${target}`, target);
    }
    if (isFolder && !recursive) throw folderError("cp", source);
    names.mkdir(dirname(target), { recursive: true });
    if (isFolder) {
      if (old === null) names.mkdir(target, entry.attributes.mode);
      for (const name of walk.list(entry, source))
        yield* copy(join(source, name), join(target, name), options);
      return;
    }
    if (old !== null) {
      if (!force && options.errorOnExist === true) {
        throw copyError("EEXIST", `${target} already exists`, target);
      }
      if (!force) return;
      names.unlink(target);
    }
    names.copyFile(source, target, mode);
    if (options.preserveTimestamps === true) {
      const { accessedMs, modifiedMs } = entry.attributes;
      Object.assign(walk.entryAt(target, "utime").attributes, { accessedMs, modifiedMs });
    }
  }

  const begin = ([from, to, options]: readonly unknown[]): ReturnType<typeof copy> =>
    copy(pathOf(from), pathOf(to), { ...(options as CopyOptions) });

  return {
    now(this: void, ...args: readonly unknown[]): void {
      const steps = begin(args);
      for (let step = steps.next(); step.done !== true; step = steps.next(Boolean(step.value))) {
        if (!isPromise(step.value)) continue;
        const message =
          'Expected boolean to be returned from the "filter" function but got an instance of Promise.';
        throw codedError("ERR_INVALID_RETURN_VALUE", message, TypeError);
      }
    },

    async later(...args: readonly unknown[]): Promise<void> {
      const steps = begin(args);
      for (let step = steps.next(); step.done !== true;) step = steps.next(Boolean(await step.value));
    },
  };
}
