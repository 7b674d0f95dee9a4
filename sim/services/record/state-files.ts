/**
 * Decides which files count as stored state: those that the programs changed, and git-ignored files that they
 * read for a request. Config and build output are not copied, and a log that is never read starts empty.
 */
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync } from "node:fs";
import { tmpdir } from "node:os";
import { ignoredAmong } from "../nodejs/files/git-ignore.ts";
import { isFile, pathFrom } from "../init/draft.ts";
import { dirname, hostPath, isInside, join, resolve } from "../nodejs/host/paths.ts";
import { noteOf } from "../workloads/generated-workload.ts";
import { type FileUse, SESSION } from "./events.ts";
import { ABSENT_ENDING, keepFile, PATH_ENDING } from "./keep-file.ts";
import type { SeenProcess } from "./processes.ts";

export interface StateFiles {
  /**
   * Maps each state file's path to its saved copy, or to null if it did not exist. See
   * `ServiceProgram.files`.
   */
  readonly files: Readonly<Record<string, string | null>>;
  /** Notes for the user, such as the files that could not be copied. */
  readonly notes: readonly string[];
}

/** Finds build output folders: git-ignored folders from which code was loaded. */
function buildsOf(processes: readonly SeenProcess[], root: string): string[] {
  const folders = new Set<string>();
  for (const file of processes.flatMap(({ code }) => [...code].map((path) => resolve(path))))
    if (isInside(root, file) && !file.includes("/node_modules/"))
      for (let folder = dirname(file); folder !== root; folder = dirname(folder)) folders.add(folder);
  return [...ignoredAmong([...folders])];
}

/** Whether the path is a temp file outside the project, where loaders and test runners keep compiled code. */
export const isScratch = (root: string, path: string): boolean =>
  isInside(resolve(tmpdir()), resolve(path)) && !isInside(root, resolve(path));

/**
 * Moves the copies of all state files into the session's state folder. @param session the session's folder
 */
export function takeStateFiles(session: string, processes: readonly SeenProcess[], root: string): StateFiles {
  const all = processes.flatMap(({ files }) => files);
  const late = new Set(all.flatMap(({ path, isLate }) => (isLate ? path : [])));
  const uses = all.filter(({ path }) => late.has(path) || !isScratch(root, path));
  const pathsOf = (wanted: FileUse, some = uses): Set<string> =>
    new Set(some.flatMap(({ path, use }) => (use === wanted ? resolve(path) : [])));
  const read = pathsOf("read");
  const written = pathsOf("write");
  const appended = pathsOf("append");
  const removed = pathsOf("remove");
  const builds = buildsOf(processes, root);
  const lateUses = uses.filter(({ isLate }) => isLate);
  const served = [...pathsOf("read", lateUses)].filter(
    (path) =>
      isInside(root, path) && isFile(hostPath(path)) && !builds.some((build) => isInside(build, path)),
  );
  const untracked = ignoredAmong(served);
  for (const path of untracked) keepFile(session, hostPath(path));
  const isRemoved = (path: string): boolean =>
    removed.has(path) || (path !== dirname(path) && isRemoved(dirname(path)));

  const [from, to] = [join(session, SESSION.files), join(session, SESSION.state, SESSION.files)];
  const [files, lost] = [{} as Record<string, string | null>, [] as string[]];
  mkdirSync(hostPath(to), { mode: 0o700 });
  for (const mark of readdirSync(hostPath(from)).filter((each) => each.endsWith(PATH_ENDING))) {
    const name = mark.slice(0, -PATH_ENDING.length);
    const copy = hostPath(join(from, name));
    const path = resolve(readFileSync(copy + PATH_ENDING, "utf8"));
    const isState =
      untracked.has(path) || written.has(path) || isRemoved(path) || (appended.has(path) && read.has(path));
    if (!isState && !appended.has(path)) continue;
    if (!isState || existsSync(copy + ABSENT_ENDING)) files[pathFrom(root, path)] = null;
    else if (!existsSync(copy)) lost.push(pathFrom(root, path));
    else {
      renameSync(copy, hostPath(join(to, name)));
      files[pathFrom(root, path)] = `${SESSION.files}/${name}`;
    }
  }
  return {
    files,
    notes: noteOf(
      "these files are too large to copy, or not readable, so the simulator uses their current contents",
      lost,
    ),
  };
}
