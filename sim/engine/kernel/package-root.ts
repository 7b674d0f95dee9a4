import { createRequire } from "node:module";
import { pathToFileURL } from "node:url";

/**
 * The folder of this package. It is found by the package's name, so that it is the same for source files,
 * built files and bundles.
 */
export const PACKAGE_ROOT = new URL(
  "./",
  pathToFileURL(createRequire(import.meta.url).resolve("cache-sim/package.json")),
);
