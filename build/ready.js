// `node build/ready.js [start|test|all] [--no-build]` installs from the lock file and builds, each only if
// needed. The scripts of package.json begin with this, so they work in a new clone.
import process from "node:process";
import { nodeProblem } from "../bin/start.js";
import { isBuilt } from "./freshness.js";
import { install, npm, root, stop } from "./install.js";

const problem = nodeProblem("cache-sim");
if (problem !== null) stop(problem);

const given = process.argv.slice(2);
install(given.find((word) => word !== "--no-build") ?? "all");
if (!given.includes("--no-build") && !isBuilt(root, "checkout")) npm("Building", "npm run -s build");
