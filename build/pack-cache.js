// `npm run pack:cache` packs `phyxius-cache`. Further arguments go to `npm pack`, such as
// `-- --pack-destination FOLDER`.
import { spawnSync } from "node:child_process";
import process from "node:process";
import { isBuilt } from "./freshness.js";
import { install, root, stop } from "./install.js";

const FOLDER = "./dist/phyxius-cache";

const npmScript = process.env.npm_execpath ?? stop("start this with `npm run pack:cache`");
install("pack");
// The bundler can be imported only after the installation.
const { writeCachePackage, writeCacheTypes } = await import("./cache-package.js");
const { writeDeclarations } = await import("./types.js");
if (!isBuilt(root, "package")) writeDeclarations();
await writeCachePackage(FOLDER);
writeCacheTypes(FOLDER);

const args = [npmScript, "pack", FOLDER, "--loglevel=warn", ...process.argv.slice(2)];
process.exitCode = spawnSync(process.execPath, args, { stdio: "inherit" }).status ?? 1;
