// Installs from the lock file and builds, each only if needed. The scripts of package.json begin with this, so they work in a new clone.
import { spawnSync } from "node:child_process";
import process from "node:process";
import { fileURLToPath } from "node:url";
import { nodeProblem } from "../bin/start.js";
import { isBuilt, isInstalled } from "./freshness.js";

const root = fileURLToPath(new URL("..", import.meta.url));

function stop(problem, code) {
  process.stderr.write(`${problem}\n`);
  process.exit(code);
}

/** All of it goes to stderr, so that `npm start -s -- --json` prints nothing but JSON. */
function npm(purpose, command) {
  process.stderr.write(`${purpose}: ${command}\n`);
  const { status } = spawnSync(command, { cwd: root, shell: true, stdio: ["ignore", 2, 2] });
  if (status !== 0) stop(`\`${command}\` failed: the cause is above`, 2);
}

const problem = nodeProblem("cache-sim");
if (problem !== null) stop(problem, 2);
// With NODE_ENV=production, npm would leave out the test runner. The script `prepare` would write declarations, which only
// a packed copy needs.
if (!isInstalled(root)) npm("Installing from the lock file", "npm ci --include=dev --ignore-scripts");
if (!isBuilt(root)) npm("Building", "npm run -s build");
