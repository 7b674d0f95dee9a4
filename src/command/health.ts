import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import type { Registry } from "prom-client";
import { PendingSockets } from "../cluster/pending-sockets.ts";
import { errorCode } from "../storage/wal/error-code.ts";

/**
 * The limit on open HTTP connections, each of which carries one request. Beyond it, the oldest connection is
 * closed.
 */
export const PROBES_MAX = 32;

export const HTTP_PORT = 7379;

export interface Health {
  readonly port: number;
  problem: () => string | null;
  whyNotSafeToStop: () => Promise<string | null>;
  metrics: Registry | null;
  close(): void;
}

/** Starts the HTTP server. The promise rejects if it cannot listen on the port. */
export async function startHealth(host: string, port: number): Promise<Health> {
  const server = createServer((request, response) => {
    void answer(request.url?.split("?")[0] ?? "").then(([status, type, text]) => {
      response.writeHead(status, { "content-type": type, connection: "close" });
      response.end(text);
    });
  });
  server.maxRequestsPerSocket = 1;
  const connections = new PendingSockets(() => PROBES_MAX);
  server.on("connection", (socket) => connections.add(socket));
  await new Promise<void>((resolve, reject) => {
    server.once("error", (error) => {
      const isInUse = errorCode(error) === "EADDRINUSE";
      reject(isInUse ? new Error(`another program uses port ${port} of ${host}`) : error);
    });
    server.listen({ port, host, exclusive: true }, resolve);
  });

  async function answer(path: string): Promise<[status: number, type: string, text: string]> {
    const plain = "text/plain; charset=utf-8";
    if (path === "/livez") return [200, plain, "ok\n"];
    if (path === "/readyz" || path === "/safe-to-stop") {
      const problem = path === "/readyz" ? health.problem() : await health.whyNotSafeToStop();
      return problem === null ? [200, plain, "ok\n"] : [503, plain, `${problem}\n`];
    }
    const { metrics } = health;
    if (path === "/metrics" && metrics !== null) return [200, metrics.contentType, await metrics.metrics()];
    return [404, plain, "there is /livez, /readyz, /safe-to-stop and /metrics\n"];
  }

  const health: Health = {
    port: (server.address() as AddressInfo).port,
    problem: () => "the node is starting",
    whyNotSafeToStop: async () => "the node is starting, and cannot ask the other members yet",
    metrics: null,
    close: () => server.close(),
  };
  return health;
}
