// npm runs this after it has installed into a checkout, and before it packs one. For a git URL it does both,
// in a temporary clone.
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { CACHE_SOURCE_HASH, cacheSourceHash, isBuilt, stamped } from "./freshness.js";
import { install, npm, root } from "./install.js";

/** Nothing loads these 6 MB, and npm has no setting that leaves out part of a bundled dependency. */
const UNUSED_FOLDERS = ["bintrees/test", "zod/src"];

// Should npm stop setting these variables, the package is still complete, and only takes longer to make.
const isPacking = ["pack", "publish"].includes(process.env.npm_command);
const isDependency = "_PACOTE_NO_PREPARE_" in process.env || "npm_package_resolved" in process.env;
const isForPackage = isPacking || isDependency;

install(isForPackage ? "pack" : "all");
for (const folder of UNUSED_FOLDERS)
  rmSync(join(root, "node_modules", folder), { recursive: true, force: true });
if (isPacking || !isDependency || !isBuilt(root, "package")) {
  // The bundler can be imported only after the installation.
  const { bundle } = await import("./bundle.js");
  const { writeDeclarations } = await import("./types.js");
  await stamped(root, "package", async () => {
    if (isForPackage) await bundle();
    else npm("Building", "npm run -s build");
    writeDeclarations();
    writeFileSync(CACHE_SOURCE_HASH, cacheSourceHash(root));
  });
}
