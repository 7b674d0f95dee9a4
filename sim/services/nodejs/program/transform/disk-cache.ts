/** Keeps the results of transforms in `node_modules/.cache/cache-sim`, by the hash of their input. It is safe to delete. */
import { createHash, randomUUID } from "node:crypto";
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { commandFolder } from "../../process/process-replacements.ts";
import { packageFolders } from "../resolve/packages.ts";

const UNUSED_MS_MAX = 24 * 60 * 60 * 1000;

const hashOf = (parts: readonly string[]): string =>
  parts
    .reduce((hash, part) => hash.update(`${part.length}:`).update(part), createHash("sha256"))
    .digest("hex")
    .slice(0, 32);

/** Null where nothing can be written. */
let folder: string | null | undefined;

/** Each build of the simulator has a folder of its own, since it may transform differently. */
function openFolder(): string | null {
  const modules = packageFolders(commandFolder()).find((each) => existsSync(each));
  if (modules === undefined) return null;
  const root = join(modules, ".cache", "cache-sim");
  const build = dirname(fileURLToPath(import.meta.url));
  try {
    const stamps = readdirSync(build).map((name) => `${name} ${statSync(join(build, name)).ctimeMs}`);
    const own = join(root, hashOf(stamps));
    if (mkdirSync(own, { recursive: true }) === undefined) return own;
    const oldestMs = statSync(own).mtimeMs - UNUSED_MS_MAX;
    for (const other of readdirSync(root).map((name) => join(root, name))) {
      if (statSync(other).mtimeMs < oldestMs) rmSync(other, { recursive: true, force: true });
    }
    return own;
  } catch {
    return null;
  }
}

/** @param inputs all that the result, which is JSON data, depends on */
export function cached<T>(inputs: readonly string[], compute: () => T): T {
  if (folder === undefined) folder = openFolder();
  if (folder === null) return compute();
  const path = join(folder, hashOf(inputs));
  try {
    return JSON.parse(readFileSync(path, "utf8")) as T;
  } catch {
    // It is missing or damaged.
  }
  const result = compute();
  const draft = `${path}.${randomUUID()}`;
  try {
    writeFileSync(draft, JSON.stringify(result));
    renameSync(draft, path);
  } catch {
    folder = null;
    if (existsSync(draft)) rmSync(draft);
  }
  return result;
}
