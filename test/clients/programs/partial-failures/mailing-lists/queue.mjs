import { Queue } from "bullmq";
import { Redis } from "ioredis";

export const log = (error) => console.error("queue:", error.message);
export const connect = (options) => new Redis(process.env.REDIS_URL, options).on("error", log);

const queue = new Queue("imports", {
  connection: connect({ maxRetriesPerRequest: 2 }),
  defaultJobOptions: {
    attempts: 5,
    backoff: { type: "exponential", delay: 1000 },
    removeOnComplete: true,
    removeOnFail: true,
  },
});
queue.on("error", log);

/** Does nothing while the import has a job. */
export const enqueue = (id) => queue.add("import", { id }, { jobId: `import-${id}` });
