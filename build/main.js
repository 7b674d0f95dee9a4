// `npm run build`: makes JavaScript from the sources, without checking types. `npm run check:types` checks them.
// With `--declarations`, it also writes the declaration files that a packed copy needs.
import process from "node:process";
import { bundle } from "./bundle.js";
import { stamped } from "./freshness.js";
import { transpile } from "./transpile.js";
import { writeDeclarations } from "./types.js";

await stamped(".", async () => {
  transpile();
  await bundle();
});
if (process.argv.includes("--declarations")) writeDeclarations();
