/** Searches a project's own files, skipping dependencies, build output, tests and nested packages. */
import { readdirSync } from "node:fs";
import { tryOr } from "../../../engine/kernel/try-or.ts";
import { join } from "../../nodejs/host/paths.ts";

const SKIPPED = /^\.|^(?:node_modules|dist|build|coverage|tests?|examples?|fixtures|vendor)$/;
const DEPTH_MAX = 5;

/** Returns the files and folders whose names match `wanted`, shallowest first. */
export function findNamed(folder: string, wanted: RegExp): string[] {
  const found: string[] = [];
  const queue = [{ path: folder, depth: 0 }];
  for (const { path, depth } of queue) {
    // Skip unreadable folders: a container's volume often belongs to another user.
    const listed = tryOr(() => readdirSync(path, { withFileTypes: true }), []);
    const entries = listed.toSorted((a, b) => (a.name < b.name ? -1 : 1));
    if (depth > 0 && entries.some(({ name }) => name === "package.json")) continue;
    for (const entry of entries.filter(({ name }) => !SKIPPED.test(name))) {
      if (wanted.test(entry.name)) found.push(join(path, entry.name));
      if (entry.isDirectory() && depth < DEPTH_MAX)
        queue.push({ path: join(path, entry.name), depth: depth + 1 });
    }
  }
  return found;
}
