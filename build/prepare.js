// npm runs this after it has installed into a checkout (`postprepare`), and before it packs one (`prepack`).
// For a git URL, it installs into a temporary clone. The script is not called `prepare`, because npm would
// warn about that one when it installs the tarball.
import { writeFileSync } from "node:fs";
import process from "node:process";
import { CACHE_SOURCE_HASH, cacheSourceHash, stamped } from "./freshness.js";
import { install, npm, root } from "./install.js";
import { pruneDependencies } from "./prune.js";

// Should npm stop setting these variables, the package is still complete, and only takes longer to make.
const isForPackage =
  ["pack", "publish"].includes(process.env.npm_command) || "_PACOTE_NO_PREPARE_" in process.env;

install(isForPackage ? "pack" : "all");
pruneDependencies();
// The bundler can be imported only after the installation.
const { bundle } = await import("./bundle.js");
const { writeCommonJs } = await import("./commonjs.js");
const { writeDeclarations } = await import("./types.js");
await stamped(root, "package", async () => {
  if (isForPackage) await bundle();
  else npm("Building", "npm run -s build");
  await writeCommonJs(root);
  writeDeclarations();
  writeFileSync(CACHE_SOURCE_HASH, cacheSourceHash(root));
});
