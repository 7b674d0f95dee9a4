/** Waits for a service to accept connections, without sending it a request. */
import type * as net from "node:net";
import type { Client } from "./generated-workload.ts";

export const STARTUP_MS = 30_000;
const AGAIN_MS = 100;

/** False if it has not within `STARTUP_MS`. */
export async function waitUntilListening(client: Client, machine: string, port: number): Promise<boolean> {
  const { connect } = client.instance.builtIn("net") as typeof net;
  for (const untilMs = client.nowMs() + STARTUP_MS; client.nowMs() < untilMs; await client.sleep(AGAIN_MS)) {
    const socket = connect(port, machine);
    const isOpen = await new Promise((resolve) => {
      socket.on("connect", () => resolve(true)).on("error", () => resolve(false));
    });
    socket.destroy();
    if (isOpen === true) return true;
  }
  return false;
}
