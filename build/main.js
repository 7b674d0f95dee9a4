// `npm run build`: compiles, and makes everything that the published package has beside its own files.
import { spawnSync } from "node:child_process";
import process from "node:process";
import { bundle } from "./bundle.js";
import { stamped } from "./freshness.js";
import { collectTypes } from "./types.js";

await stamped(".", async () => {
  const { status } = spawnSync("tsc -b sim scenarios/bugs test/fuzz", { shell: true, stdio: "inherit" });
  if (status !== 0) process.exit(status ?? 1);
  collectTypes();
  await bundle();
});
