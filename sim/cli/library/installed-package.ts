/** Compares the cache that the simulator contains with the `phyxius-cache` that a project has installed. */
import { existsSync, readFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { packageFile } from "../../engine/files/package-files.ts";

interface Build {
  readonly version: string;
  /** Identifies the sources of the cache. The ordinary build of a checkout has none. */
  readonly hash: string | undefined;
}

/**
 * Returns a warning that says which code is tested, or null if the project has the same code or none.
 *
 * @param simulator the folder of `cache-sim`
 */
export function otherVersionWarning(cwd = ".", simulator = fileURLToPath(packageFile("."))): string | null {
  const folder = installedFolder(resolve(cwd));
  if (folder === null) return null;
  const [installed, own] = [buildIn(folder), buildIn(simulator)];
  const haveSameSources =
    installed.hash === undefined || own.hash === undefined || installed.hash === own.hash;
  if (installed.version === own.version && haveSameSources) return null;
  return (
    `warning: this project has phyxius-cache ${textOf(installed)}, but simulated cache nodes run ${textOf(own)}, the copy inside cache-sim. ` +
    "The programs of a machine file load the installed copy. To test the code that you deploy, install both packages from the same release."
  );
}

/** Node's resolver cannot be used, because the module hooks resolve this name to the simulator's own copy. */
function installedFolder(from: string): string | null {
  const folder = join(from, "node_modules/phyxius-cache");
  if (existsSync(join(folder, "package.json"))) return folder;
  return dirname(from) === from ? null : installedFolder(dirname(from));
}

function buildIn(folder: string): Build {
  try {
    const { version } = JSON.parse(readFileSync(join(folder, "package.json"), "utf8")) as { version: string };
    const hashFile = join(folder, "dist/bundle/cache-source-hash.txt");
    return { version, hash: existsSync(hashFile) ? readFileSync(hashFile, "utf8") : undefined };
  } catch {
    return { version: "of an unreadable version", hash: undefined };
  }
}

function textOf({ version, hash }: Build): string {
  return hash === undefined ? version : `${version} (sources ${hash})`;
}
