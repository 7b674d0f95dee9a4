/** Runs backends, such as databases and fake HTTP services, as real processes. */
import { randomInt } from "node:crypto";
import { once } from "node:events";
import { chmodSync, existsSync } from "node:fs";
import { hostname } from "node:os";
import { dirname, join } from "../nodejs/host/paths.ts";
import process from "node:process";
import { serve as serveHttp } from "../backends/http/http-server.ts";
import { snapshotOf } from "../backends/installed/data-folder.ts";
import { Gateway } from "../backends/installed/gateway.ts";
import type { InstalledServer } from "../backends/installed/installed-server.ts";
import { prepareFiles } from "../backends/installed/prepare-files.ts";
import { ServerProcess } from "../backends/installed/server-process.ts";
import { THIS_COMPUTER } from "../backends/installed/surroundings.ts";
import { installedServerOf } from "../machine-file/installed-servers.ts";
import { loadProvider } from "../machine-file/recorded-provider.ts";
import type { Machine } from "../machine-file/service-system.ts";
import { identityFor } from "../nodejs/tls/public-authority.ts";

const EXIT_MS = 10;

/**
 * Starts a backend, and resolves once it accepts connections.
 *
 * @param file the file that defines the system; relative paths are resolved from it
 * @param isTroubled whether random faults may still occur
 */
export async function serveBackend(
  machine: Machine | undefined,
  file: string,
  isTroubled: () => boolean,
): Promise<void> {
  if (machine === undefined) return;
  if ("s3" in machine || "smtp" in machine) throw new Error("s3() and smtp() work only in simulated runs");
  if ("http" in machine) {
    const recorded = (await loadProvider(file, hostname(), machine.http))?.();
    serveHttp(machine.http, { isTroubled, identity: identityFor(hostname()), recorded });
  }
  const server = installedServerOf(file, [hostname(), machine], true);
  if (server !== null) await serveInstalled(server, process.env["CACHE_SIM_SNAPSHOT"]);
}

/**
 * Starts an installed database server, and resolves once clients can connect. It shares this process's
 * network and clock, so it is paused and killed with this process.
 *
 * @param snapshot the folder with the server's initial data; undefined if simulations use PGlite
 */
async function serveInstalled(server: InstalledServer, snapshot: string | undefined): Promise<void> {
  // Keep the data outside the machine's disk folder, so that disk faults do not affect it. The server's OS
  // user needs access to it.
  const machine = dirname(process.cwd());
  for (const each of [dirname(machine), machine]) chmodSync(each, 0o711);
  const data = join(machine, "server");
  const isRestart = existsSync(data);
  const running = new ServerProcess(server, data);
  if (!isRestart) {
    if (snapshot === undefined) await prepareFiles(running, "", []);
    else running.data.restore(snapshotOf(snapshot));
  }
  running.start({}, { seed: randomInt(2 ** 32), wallMs: Date.now() });
  const gateway = new Gateway(running, THIS_COMPUTER, {
    isRestart,
    exited(code) {
      if (code !== 0) process.stderr.write(`${running.lastWords()}\n`);
      setTimeout(() => process.exit(code), EXIT_MS);
    },
    failed(error) {
      throw error;
    },
  });
  process.on("SIGTERM", () => {
    running.requestStop();
    gateway.step();
  });
  await once(gateway.listener, "listening");
}
