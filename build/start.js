// `npm start`: a demonstration, or with arguments `cache-sim run`. `ready.js` runs before it in a process of
// its own, so that installing and building count towards neither the reported time nor a time budget.
import process from "node:process";
import { firstLook } from "./first-look.js";

// Source lines for all of src/ would need another build.
process.env["CACHE_SIM_SOURCE_LINES"] ??= "policies";

const given = process.argv.slice(2);
if (given.length === 0) {
  const { tuneV8 } = await import("../dist/sim/cli/tune-v8.js");
  tuneV8();
  const { demonstrate } = await import("./demonstration.js");
  process.exitCode = await demonstrate(console.log);
} else {
  const { runRoute } = await import("../dist/sim/cli/plugin/registered-commands.js");
  process.argv.splice(2, given.length, ...firstLook(given, runRoute.flags));
  // Loading takes a moment, and this is the command to vary.
  process.stderr.write(`npx cache-sim ${process.argv.slice(2).join(" ")}\n\n`);
  await import("../bin/cache-sim.js");
}
