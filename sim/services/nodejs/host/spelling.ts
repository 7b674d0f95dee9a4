/**
 * Checks that file names match in case, as Linux requires. Most Windows and macOS disks ignore case, even
 * inside a container.
 */
import { existsSync, readdirSync } from "node:fs";
import { basename, dirname } from "node:path/posix";
import { commandFolder, hostPath, isInside } from "./paths.ts";

let mayIgnoreCase: boolean | undefined;
const listings = new Map<string, ReadonlySet<string>>();

/**
 * Matches paths that no folder listing contains: another drive's root, `/@app`, and short names such as
 * `RUNNER~1`.
 */
const UNLISTED = /^\/(?:[A-Z]:|UNC:(?:\/[^/]+){0,2}|@[^/]+)$|~\d(?:\.\w+)?$/;

/** @param path an absolute path that exists on the host */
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
    // List the folder again, because the file may have been created since the last listing.
    const names = new Set(readdirSync(hostPath(folder)).map((each) => each.normalize()));
    listings.set(folder, names);
    return names.has(name);
  } catch {
    // A folder may be traversable but not listable, so assume that the name is right.
    return true;
  }
}
