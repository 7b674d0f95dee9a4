/** Packages that only some backends need, and that users install themselves. */
import { createRequire } from "node:module";
import { projectFiles } from "../nodejs/program/resolve/module-files.ts";
import { packageAround } from "../nodejs/program/resolve/packages.ts";
import { BackendError } from "./backend-error.ts";
import { dirname, hostPath, simulatedPath } from "../nodejs/host/paths.ts";

/**
 * The main file of each package, looked up from the machine file and then from this package.
 *
 * @param backend its name in the error
 * @param packages as `npm install` takes them: `name` or `name@version`
 * @throws BackendError with the command that installs all missing ones
 */
export function findPackages<const Packages extends readonly string[]>(
  backend: string,
  from: string,
  packages: Packages,
): { readonly [Index in keyof Packages]: string } {
  const files = packages.map((each) => findPackage(each, from));
  const missing = packages.filter((_, index) => files[index] === null);
  // Their own files are not read through the simulator, so their versions stand for them.
  for (const each of files) if (each !== null) packageAround(projectFiles, dirname(each));
  if (missing.length === 0) return files as { [Index in keyof Packages]: string };
  throw new BackendError(`${backend} is not installed: npm install --save-dev ${missing.join(" ")}`);
}

/** @param wanted `name` or `name@version` */
export function findPackage(wanted: string, from: string): string | null {
  const name = wanted.replace(/(?<=.)@.*/, "");
  for (const place of [hostPath(from), import.meta.url]) {
    try {
      return simulatedPath(createRequire(place).resolve(name));
    } catch {}
  }
  return null;
}
