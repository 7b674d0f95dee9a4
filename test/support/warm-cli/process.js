// The process of `client.ts`. It does for each command what `bin/cache-sim.js` does, except to end.
import { register } from "node:module";
import { fileURLToPath } from "node:url";

const bin = fileURLToPath(new URL("../../../bin/cache-sim.js", import.meta.url));
const { stdout, stderr } = process;

/** A process that has one of these after a command ends, as the real one would. */
const LEFTOVER = /^(?:Timeout|ProcessWrap|TCP|UDP)/;

register("./hooks.js", import.meta.url);
const loading = import("../../../dist/bundle/cli.js");

process.on("disconnect", () => process.exit());
process.on("message", async ({ args, cwd, env }) => {
  const { main } = await loading;
  process.chdir(cwd);
  for (const name of Object.keys(process.env)) if (!(name in env)) delete process.env[name];
  Object.assign(process.env, env);
  process.argv = [process.execPath, bin, ...args];
  process.exitCode = undefined;

  let code;
  await main(Object.create(process, { exit: { value: (given) => (code = given) } }), () => {});

  if (process.getActiveResourcesInfo().some((kind) => LEFTOVER.test(kind))) process.exit(code);
  for (const stream of [stdout, stderr]) stream.removeAllListeners("error").write(`\0end ${code}\n`);
});
