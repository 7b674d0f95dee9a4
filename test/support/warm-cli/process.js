// The process of `client.ts`. It does for each command what `bin/cache-sim.js` does, except to end.
import { register, syncBuiltinESMExports } from "node:module";
import os from "node:os";
import { setImmediate } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { hasSecrets, hasServices } from "../../../dist/bundle/project-state.js";
import { enterProject } from "./forget.js";

const bin = fileURLToPath(new URL("../../../bin/cache-sim.js", import.meta.url));
const { stdout, stderr } = process;

/** A process that has one of these after a command ends, as the real one would. */
const LEFTOVER = /^(?:Timeout|ProcessWrap|TCP|UDP)/;
/** The modules and databases of all its projects stay in memory. */
const BYTES_MAX = 2e9;

// The other cores run other tests, and each further thread would compile the same code again.
os.availableParallelism = () => 1;
syncBuiltinESMExports();

// A command takes this clock for its own age, and spends a share of that on shrinking. So it starts from zero
// for each command.
const prototype = Object.getPrototypeOf(performance);
const processAgeMs = performance.now.bind(performance);
let commandStartMs = 0;
prototype.now = () => processAgeMs() - commandStartMs;

register("./hooks.js", import.meta.url);
const loading = import("../../../dist/bundle/cli.js");

process.on("disconnect", () => process.exit());
process.on("message", async ({ args, cwd, env, project }) => {
  commandStartMs = processAgeMs();
  const { main } = await loading;
  await enterProject(project);
  process.chdir(cwd);
  for (const name of Object.keys(process.env)) if (!(name in env)) delete process.env[name];
  Object.assign(process.env, env);
  process.argv = [process.execPath, bin, ...args];
  process.exitCode = undefined;

  let hasReturned = false;
  const code = await new Promise((exit) => {
    // An object that inherits from `process` would keep its own count of listeners.
    const staying = new Proxy(process, { get: (real, name) => (name === "exit" ? exit : real[name]) });
    void main(staying, () => {}).then(() => (hasReturned = true));
  });
  await setImmediate();
  // An uncaught error has ended the command.
  if (!hasReturned) process.exit(code);

  if (process.memoryUsage.rss() > BYTES_MAX) process.exit(code);
  if (process.getActiveResourcesInfo().some((kind) => LEFTOVER.test(kind))) process.exit(code);
  const end = `\0end ${code} ${hasSecrets() ? "secrets" : hasServices() ? "services" : "nothing"}\n`;
  process.removeAllListeners("uncaughtException");
  for (const stream of [stdout, stderr]) stream.removeAllListeners("error").write(end);
});
