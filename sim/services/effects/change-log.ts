/**
 * Logs where programs store or send data during a fault-free run. It only observes, so it does not change the
 * run.
 */
import { type Entry, type FileTree, Folder, GONE } from "../../engine/world/disks/file-tree.ts";
import { transactionOutcome } from "../calls/actions.ts";
import type { LiveCall } from "../calls/live-call.ts";
import type { ProgramInstance } from "../nodejs/program-instance.ts";
import { relative } from "../nodejs/host/paths.ts";
import type { SeenChange, WatchChanges } from "./has-effect.ts";
import { isDatabase } from "./query-log.ts";

/** @param programs the user's programs, by machine name */
export function createChangeLog(
  programs: ReadonlyMap<string, ProgramInstance>,
  calls: () => readonly LiveCall[],
): WatchChanges {
  const files: string[] = [];
  const watched = new Set<string>();

  function isChange(call: LiveCall, all: readonly LiveCall[]): boolean {
    const { from, to, request, answer, transaction } = call;
    if (!programs.has(from) || programs.has(to) || request.isHousekeeping === true) return false;
    // Count all raw TCP traffic as a change, because it may be mail, which is not decoded.
    if (request.protocol === "tcp") return true;
    const isUndone = (other: LiveCall): boolean =>
      other.transaction === transaction &&
      (["rolled-back", "failed"].includes(transactionOutcome(other.request, other.answer)) ||
        (other.request.action?.undoesPart === true && other.sentAt.order > call.sentAt.order));
    return (
      (request.access?.writes.length ?? 0) > 0 &&
      answer?.isError === false &&
      answer.noChange === undefined &&
      (transaction === null || !all.some(isUndone))
    );
  }

  return () => {
    for (const [name, { machine, folder }] of programs) {
      if (!watched.has(name))
        watchFiles(machine.disk.files, (path) => files.push(placeOf(relative(folder, path))));
      watched.add(name);
    }
    const [callCount, fileCount] = [calls().length, files.length];
    return () => [
      ...calls()
        .slice(callCount)
        .flatMap((call, _, all) => (isChange(call, all) ? changesOf(call) : [])),
      ...files.slice(fileCount).map((place) => ({ place, target: place, isInDatabase: false })),
    ];
  };
}

function changesOf({ to, request: { protocol, kind, access } }: LiveCall): SeenChange[] {
  const place = `${to} ${kind}`;
  if (!isDatabase(protocol)) return [{ place, target: place, isInDatabase: false }];
  return (access?.writes ?? []).map((target) => ({ place, target, isInDatabase: true }));
}

/** Normalizes a path by replacing generated names, meaning any that contain a digit, with `*`. */
const placeOf = (path: string): string => path.replaceAll(/[^/.]*\d[^/.]*/g, "*");

function watchFiles(tree: FileTree, changed: (path: string) => void): void {
  const paths = new WeakMap<Entry, string>();
  function index(entry: Entry, path: string): void {
    paths.set(entry, path);
    for (const [name, inner] of entry instanceof Folder ? entry.entries : [])
      if (inner !== GONE) index(inner, `${path}/${name}`);
  }
  function pathOf(entry: Entry): string {
    if (!paths.has(entry)) index(tree.root, "");
    // A file that was deleted while open has no path.
    if (!paths.has(entry)) paths.set(entry, "/");
    return paths.get(entry) as string;
  }
  tree.observe({
    modified: (entry) => changed(pathOf(entry)),
    renaming(renamings) {
      for (const { folder, name, entry } of renamings) {
        const path = `${pathOf(folder)}/${name}`;
        if (entry !== null && entry !== GONE) paths.set(entry, path);
        if (!(entry instanceof Folder)) changed(path);
      }
    },
  });
}
