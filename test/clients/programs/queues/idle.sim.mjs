// A BullMQ worker with nothing to do, for `hour.yaml`.
import { Worker } from "bullmq";
import { defineSystem, redis } from "cache-sim/node";

export const system = defineSystem({
  machines: { redis: redis() },
  operations: {
    start: { run: () => new Worker("jobs", async () => {}, { connection: { host: "redis" } }).name },
  },
});
