import type * as net from "node:net";
import type { Client } from "./generated-workload.ts";

/** The startup timeout is long because the first start may run database migrations. */
export const STARTUP_MS = 300_000;
export const RESTART_MS = 30_000;
/**
 * Stop waiting after this many program starts: a crash-looping program reloads all its modules each time,
 * which is slow.
 */
export const STARTS_MAX = 40;

/** Polls `isReady` with growing pauses. Returns false on timeout, or if programs keep crashing. */
export async function waitUntil(
  client: Client,
  isReady: (waitedMs: number) => Promise<boolean>,
  { limitMs = STARTUP_MS, pauseMs = 100 } = {},
): Promise<boolean> {
  const [fromMs, starts] = [client.nowMs(), client.startCount()];
  for (;;) {
    if (await isReady(client.nowMs() - fromMs)) return true;
    const waitedMs = client.nowMs() - fromMs;
    if (waitedMs >= limitMs || client.startCount() - starts > STARTS_MAX) return false;
    await client.sleep(Math.ceil(Math.min(limitMs - waitedMs, Math.max(pauseMs, waitedMs / 4))));
  }
}

/** Waits until the port accepts TCP connections, without sending a request. */
export function waitUntilListening(
  client: Client,
  machine: string,
  port: number,
  limitMs = RESTART_MS,
): Promise<boolean> {
  const { connect } = client.instance.builtIn("net") as typeof net;
  async function isListening(): Promise<boolean> {
    const socket = connect(port, machine);
    const isOpen = await new Promise<boolean>((resolve) => {
      socket.on("connect", () => resolve(true)).on("error", () => resolve(false));
    });
    socket.destroy();
    return isOpen;
  }
  return waitUntil(client, isListening, { limitMs });
}

/** Whether the status suggests that the service or its backend is not ready yet. */
export const isUnavailable = (status: number): boolean => status === 502 || status === 503;
