/** Packages that only some backends need, and that users install themselves. */
import { createRequire } from "node:module";
import { tryOr } from "../../engine/kernel/try-or.ts";
import { projectFiles } from "../nodejs/program/resolve/module-files.ts";
import { packageAround } from "../nodejs/program/resolve/packages.ts";
import { BackendError } from "./backend-error.ts";
import { dirname, hostPath, simulatedPath } from "../nodejs/host/paths.ts";

/**
 * The oldest supported versions. They are not ranges in `peerDependencies`, which would make npm replace a
 * project's older copy.
 */
const OLDEST: Readonly<Record<string, string>> = {
  "@20minutes/s3rver": "4.0.4",
  "@electric-sql/pglite": "0.6.3",
  "postman-collection": "5.0.0",
  "smtp-server": "3.0.0",
};

/**
 * Returns the main file of each package, resolved from the machine file and then from this package.
 *
 * @param backend the backend's name, for the error message
 * @param packages each either `name` or `name@version`
 * @throws BackendError with the command that installs all missing packages
 */
export function findPackages<const Packages extends readonly string[]>(
  backend: string,
  from: string,
  packages: Packages,
): { readonly [Index in keyof Packages]: string } {
  const files = packages.map((each) => findPackage(each, from));
  const missing = packages.filter((_, index) => files[index] === null);
  if (missing.length === 0) return files as { [Index in keyof Packages]: string };
  const old = missing.find((each) => copiesOf(each, from).length > 0);
  if (old === undefined)
    throw new BackendError(`${backend} is not installed: npm install --save-dev ${missing.join(" ")}`);
  const name = nameOf(old);
  throw new BackendError(
    `${backend} needs ${name} ${OLDEST[name]} or later: npm install --save-dev ${name}@latest`,
  );
}

/**
 * @param wanted `name` or `name@version` @returns the package's main file, or null if it is missing or too
 * old
 */
export function findPackage(wanted: string, from: string): string | null {
  const oldest = OLDEST[nameOf(wanted)] ?? "0";
  const isUsable = (file: string): boolean => {
    // Read the version through `projectFiles`, which records the read, so that a package update invalidates
    // saved results.
    const version = packageAround(projectFiles, dirname(file))?.version;
    return typeof version !== "string" || version.localeCompare(oldest, "en", { numeric: true }) >= 0;
  };
  return copiesOf(wanted, from).find(isUsable) ?? null;
}

const nameOf = (wanted: string): string => wanted.replace(/(?<=.)@.*/, "");

function copiesOf(wanted: string, from: string): string[] {
  return [hostPath(from), import.meta.url].flatMap((place) =>
    tryOr(() => simulatedPath(createRequire(place).resolve(nameOf(wanted))), []),
  );
}
