// `npm run build`: makes JavaScript from the sources, without checking types. `npm run check:types` checks
// them.
import { bundle } from "./bundle.js";
import { stamped } from "./freshness.js";
import { transpile } from "./transpile.js";

await stamped(".", "checkout", async () => {
  transpile();
  await bundle();
});
