/** Linux finds a file only by its exact name. Most disks of Windows and macOS ignore case, also where a container mounts them. */
import { existsSync, readdirSync } from "node:fs";
import { basename, dirname } from "node:path/posix";
import { commandFolder, hostPath, isInside } from "./paths.ts";

let mayIgnoreCase: boolean | undefined;
const listings = new Map<string, ReadonlySet<string>>();

/** The root of another drive, a portable path, and a short name such as `RUNNER~1`. */
const UNLISTED = /^\/(?:[A-Z]:|UNC:(?:\/[^/]+){0,2}|@[^/]+)$|~\d(?:\.\w+)?$/;

/** @param path absolute, of something that this computer has found */
export function isSpelledExactly(path: string): boolean {
  mayIgnoreCase ??= process.platform !== "linux" || existsSync(hostPath(`${commandFolder()}/PACKAGE.JSON`));
  if (!mayIgnoreCase) return true;
  for (let at = path; at !== dirname(at) && !isInside(at, commandFolder()); at = dirname(at))
    if (!UNLISTED.test(at) && !isListed(dirname(at), basename(at).normalize())) return false;
  return true;
}

function isListed(folder: string, name: string): boolean {
  if (name === "." || name === ".." || listings.get(folder)?.has(name) === true) return true;
  try {
    // The file may be new.
    const names = new Set(readdirSync(hostPath(folder)).map((each) => each.normalize()));
    listings.set(folder, names);
    return names.has(name);
  } catch {
    // A folder may let us through without showing what it has.
    return true;
  }
}
