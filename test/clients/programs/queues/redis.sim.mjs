// Job queues on Redis. Each operation returns which jobs ran, and in which second.
import { setTimeout as sleep } from "node:timers/promises";
import Bull from "bull";
import { Queue, Worker } from "bullmq";
import { defineSystem, redis } from "cache-sim/node";

const ran = [];
const note = (what) => void ran.push(`${what} ${Math.floor((Date.now() % 3_600_000) / 1000)}`);
const locks = { lockDuration: 2000, stalledInterval: 3000 };
let hasHung = false;

async function work({ data: { name } }) {
  note(name);
  if (name !== "hanging" || hasHung) return;
  hasHung = true;
  await new Promise(() => {});
}

export const system = defineSystem({
  machines: { redis: redis() },
  operations: {
    bullmq: {
      async run() {
        const connection = { host: "redis" };
        const queue = new Queue("jobs", { connection });
        new Worker("jobs", work, { connection, ...locks, concurrency: 2, skipLockRenewal: true }).on(
          "stalled",
          () => note("stalled"),
        );
        await queue.add("job", { name: "hanging" });
        await queue.add("job", { name: "delayed" }, { delay: 30_000 });
        await queue.upsertJobScheduler(
          "often",
          { pattern: "*/20 * * * * *" },
          { data: { name: "repeated" } },
        );
        return sleep(45_000, ran);
      },
    },
    bull: {
      async run() {
        const queue = new Bull("jobs", "redis://redis", { settings: { ...locks, lockRenewTime: 100_000 } });
        void queue.on("stalled", () => note("stalled")).process(2, work);
        await queue.add({ name: "hanging" });
        await queue.add({ name: "delayed" }, { delay: 30_000 });
        await queue.add({ name: "repeated" }, { repeat: { cron: "*/20 * * * * *" } });
        return sleep(45_000, ran);
      },
    },
  },
});
