import { existsSync, readFileSync, realpathSync } from "node:fs";
import { dirname, relative, resolve, sep } from "node:path";
import { fileURLToPath } from "node:url";
import { packageFile } from "./package-files.ts";

/**
 * Files of the package that can be named as if they were in the current folder, such as
 * `scenarios/calm.yaml`.
 */
const SHIPPED = /^(?:\.\/)?(?:scenarios|studies|examples)\/[^\\]+$/;

/** The path of a folder of the package, relative to the current folder if that is shorter. */
export function shippedFolder(folder: string, cwd: string): string {
  return shortest(fileURLToPath(packageFile(folder.split(sep).join("/"))), cwd);
}

/**
 * Resolves a path such as `scenarios/calm.yaml` to the package's own file. Returns undefined if it exists
 * locally, or is not shipped.
 */
export function shippedFile(path: string, cwd: string): string | undefined {
  if (!SHIPPED.test(path) || existsSync(resolve(cwd, path))) return undefined;
  const file = fileURLToPath(packageFile(path));
  return existsSync(file) ? shortest(file, cwd) : undefined;
}

/** Whether a path leads to one of the package's scenarios. */
export function isShippedScenario(file: string): boolean {
  const folder = fileURLToPath(packageFile("scenarios"));
  return existsSync(file) && existsSync(folder) && realpathSync(dirname(file)) === realpathSync(folder);
}

/**
 * The package's scenarios write `tags: [a, b]` on one line, so their tags can be read without the cost of
 * parsing the file.
 */
export function tagsOfShippedScenario(file: string): string[] {
  return /^tags: \[(.*)\]/m.exec(readFileSync(file, "utf8"))?.[1]?.match(/[^,\s]+/g) ?? [];
}

function shortest(path: string, cwd: string): string {
  const fromHere = relative(cwd, path);
  return fromHere.length < path.length ? fromHere : path;
}
