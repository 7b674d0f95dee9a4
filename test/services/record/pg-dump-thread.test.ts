import { once } from "node:events";
import { Worker } from "node:worker_threads";
import { expect, onTestFinished, test } from "vitest";
import { builtModule } from "../../../sim/engine/files/package-files.ts";

test("the pg_dump worker thread keeps waiting after a spurious wake-up", async () => {
  const flag = new Int32Array(new SharedArrayBuffer(4));
  const worker = new Worker(builtModule("pg-dump"), { workerData: { runs: [[]], flag }, execArgv: [] });
  onTestFinished(async () => void (await worker.terminate()));
  await once(worker, "message");
  const events: unknown[] = [];
  worker.on("error", (error) => events.push(error)).on("message", (message) => events.push(message));

  // Atomics.notify returns the number of threads that were waiting.
  for (let wakeUps = 0; wakeUps < 2; wakeUps++)
    await expect.poll(() => Atomics.notify(flag, 0) + events.length).toBeGreaterThan(0);
  expect(events).toEqual([]);
});
