/** An installed server as a machine of a real run. It has this process's network and clock, so it is paused and killed with it. */
import { randomInt } from "node:crypto";
import { once } from "node:events";
import { chmodSync, existsSync } from "node:fs";
import { dirname, join } from "node:path";
import process from "node:process";
import { snapshotOf } from "../../../services/backends/installed/data-folder.ts";
import { Gateway } from "../../../services/backends/installed/gateway.ts";
import type { InstalledServer } from "../../../services/backends/installed/installed-server.ts";
import { prepareFiles } from "../../../services/backends/installed/prepare-files.ts";
import { ServerProcess } from "../../../services/backends/installed/server-process.ts";
import { THIS_COMPUTER } from "../../../services/backends/installed/surroundings.ts";

const EXIT_MS = 10;

/**
 * Resolves when clients may come.
 *
 * @param snapshot the folder with the files from which it starts; none where simulations use PGlite
 */
export async function serveInstalled(server: InstalledServer, snapshot: string | undefined): Promise<void> {
  // Beside the machine's disk, whose faults it is spared. The server's user has to get there.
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
