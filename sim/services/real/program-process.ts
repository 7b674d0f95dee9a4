/**
 * Runs a user's program as a real process. The first argument is its file, and the rest are passed to it.
 * Environment variables give the simulator's address. The client program also performs the workload's
 * operations.
 */
import { createRequire } from "node:module";
import process from "node:process";
import { packageFile } from "../../engine/files/package-files.ts";
import { ProgramReporter } from "../nodejs/assertions/reporter.ts";
import { createModules } from "../nodejs/program/modules.ts";
import type { LoadSettings } from "../nodejs/program/module-access.ts";
import { stackReplacement } from "../nodejs/program/places.ts";
import { projectFiles } from "../nodejs/program/resolve/module-files.ts";
import { isInstalled } from "../nodejs/program/resolve/packages.ts";
import { createRealScope } from "../nodejs/program/scope.ts";
import type { ServiceSystem } from "../machine-file/service-system.ts";
import { joinNetwork } from "./network.ts";
import { serveBackend } from "./backend.ts";
import { serveClients } from "./serve-clients.ts";
import { useSink } from "../../engine/run/assertions/reporter.ts";

const GIVEN = ["cache-sim/node", "cache-sim/system"];
/**
 * After this time a program counts as started even if its modules are still running, as with a top-level
 * worker loop.
 */
const STARTING_MS_MAX = 1000;

const [, , file = "", ...args] = process.argv;
const address = process.env["CACHE_SIM_LINK"] ?? "";
const isOfClients = process.env["CACHE_SIM_CLIENTS"] === "1";
/**
 * The backend's name, if this process is a backend. In that case `file` is the file that defines the system.
 */
const backend = process.env["CACHE_SIM_BACKEND"];
const { settings, env } = JSON.parse(process.env["CACHE_SIM_LOADING"] ?? "{}") as {
  readonly settings?: LoadSettings;
  readonly env?: object;
};
Object.assign(process.env, env);
for (const name of ["LINK", "LOADING", "CLIENTS", "SHELF"]) delete process.env[`CACHE_SIM_${name}`];
process.argv.splice(1, process.argv.length, file, ...args);

const isHarness = isOfClients || backend !== undefined;
const given = isHarness
  ? Object.fromEntries(await Promise.all(GIVEN.map(async (name) => [name, await loadGiven(name)] as const)))
  : {};
const link = await joinNetwork(address);
const reporter = new ProgramReporter((note) => link.send({ kind: "note", note, waits: false }));
useSink(reporter);
const modules = createModules({
  scope: createRealScope(),
  // A real process writes to the real disk, so treat any file that is not an installed package as possibly
  // changed.
  files: { ...projectFiles, isChanged: (path) => !isInstalled(path) },
  builtIn: createRequire(file),
  evaluating() {},
});
stackReplacement.install();
const reportStart = (): void => link.send({ kind: "started" });
if (!isHarness) setTimeout(reportStart, STARTING_MS_MAX).unref();
const exported = await modules.runMain(file, { ...settings, given, isHarness });
if (backend !== undefined) {
  const { machines } = (exported as { readonly system: ServiceSystem }).system;
  let isTroubled = true;
  link.onCalm = () => (isTroubled = false);
  await serveBackend(machines[backend], file, () => isTroubled);
}
if (isOfClients) {
  serveClients(link, (exported as { readonly system: ServiceSystem }).system);
  // Keep the client process alive while it is idle.
  setInterval(() => {}, 1_000_000);
}
// Report the start only after the program's immediate startup work, such as calling `listen`.
setImmediate(reportStart);

async function loadGiven(name: string): Promise<object> {
  return (await import(packageFile(`dist/bundle/${name.replace("cache-sim/", "")}.js`).href)) as object;
}
