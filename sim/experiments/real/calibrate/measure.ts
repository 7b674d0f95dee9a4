/** Measures the network, disk and timer latencies of this computer, for use in scenarios. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, open, rm } from "node:fs/promises";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { performance } from "node:perf_hooks";
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { builtModule } from "../../../engine/files/package-files.ts";

const MESSAGES = 2000;
/** The number of initial round trips to discard, because they include the programs' warm-up. */
const WARM_UP = 200;
const MESSAGE_BYTES = 200;
const SYNCS = 200;
const SYNC_BYTES = 4096;
const TIMERS = 200;
const TIMER_MS = 5;

/** Measures the one-way latency between two processes, as half of each round trip, in milliseconds. */
export async function measureNetwork(): Promise<number[]> {
  const echo = spawn(process.execPath, [fileURLToPath(builtModule("echo"))], {
    stdio: ["pipe", "pipe", "inherit"],
  });
  const ended = once(echo, "exit");
  try {
    const [port] = (await once(echo.stdout, "data")) as [Buffer];
    const socket = connect({ host: "127.0.0.1", port: Number(String(port)), noDelay: true });
    await once(socket, "connect");
    const message = Buffer.alloc(MESSAGE_BYTES);
    const measured: number[] = [];
    for (let index = -WARM_UP; index < MESSAGES; index++) {
      const sentMs = performance.now();
      socket.write(message);
      let missing = MESSAGE_BYTES;
      while (missing > 0) missing -= ((await once(socket, "data")) as [Buffer])[0].length;
      if (index >= 0) measured.push((performance.now() - sentMs) / 2);
    }
    socket.destroy();
    return measured;
  } finally {
    echo.stdin.end();
    await ended;
  }
}

/** Measures how long a small write and its sync take, in milliseconds. */
export async function measureDisk(folder: string = tmpdir()): Promise<number[]> {
  const own = await mkdtemp(join(folder, "cache-sim-"));
  try {
    const file = await open(join(own, "journal"), "a");
    const bytes = Buffer.alloc(SYNC_BYTES, "x");
    const measured: number[] = [];
    for (let index = 0; index < SYNCS; index++) {
      const beganMs = performance.now();
      await file.write(bytes);
      await file.datasync();
      measured.push(performance.now() - beganMs);
    }
    await file.close();
    return measured;
  } finally {
    await rm(own, { recursive: true, force: true });
  }
}

/** Measures how late timers fire, in milliseconds. */
export async function measureTimers(): Promise<number[]> {
  const measured: number[] = [];
  for (let index = 0; index < TIMERS; index++) {
    const beganMs = performance.now();
    await sleep(TIMER_MS);
    measured.push(Math.max(0, performance.now() - beganMs - TIMER_MS));
  }
  return measured;
}
