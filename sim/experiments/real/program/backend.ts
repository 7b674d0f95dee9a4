/** Backends as processes. */
import { hostname } from "node:os";
import { identityFor } from "../../../services/nodejs/tls/public-authority.ts";
import type { Machine } from "../../../services/machine-file/service-system.ts";
import { serve as serveHttp } from "../../../services/backends/http/http-server.ts";
import { installedServerOf } from "../../../services/machine-file/installed-servers.ts";
import { serveInstalled } from "./installed.ts";

/**
 * Resolves when the machine accepts connections.
 *
 * @param file of the system, from which paths begin
 * @param isTroubled whether anything may still go wrong by chance
 */
export async function serveBackend(
  machine: Machine | undefined,
  file: string,
  isTroubled: () => boolean,
): Promise<void> {
  if (machine === undefined) return;
  if ("s3" in machine || "smtp" in machine) throw new Error("s3() and smtp() work only in simulated runs");
  if ("http" in machine) serveHttp(machine.http, { isTroubled, identity: identityFor(hostname()) });
  const server = installedServerOf(file, [hostname(), machine], true);
  if (server !== null) await serveInstalled(server, process.env["CACHE_SIM_SNAPSHOT"]);
}
