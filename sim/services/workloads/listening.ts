/** Waits for a service that is starting. */
import type * as net from "node:net";
import type { Client } from "./generated-workload.ts";

/** A first start may migrate a database. */
export const STARTUP_MS = 300_000;
export const RESTART_MS = 30_000;
/** Each start loads all modules again. Programs that end at once have so many starts within a minute. */
export const STARTS_MAX = 40;

/** Asks less and less often. False if the time is up, or programs keep crashing. */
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

/** Sends no request. */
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

/** What a service answers that listens before it is ready, or whose own backend is not. */
export const isUnavailable = (status: number): boolean => status === 502 || status === 503;
