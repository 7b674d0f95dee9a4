// A job has one attempt, so it looks as if it could run only once. But a worker that stands still or dies
// loses the job's lock. BullMQ then calls the job stalled, and hands it to another worker.
import { Worker } from "bullmq";

async function pay(job) {
  const response = await fetch("http://bank/transfers", {
    method: "POST",
    headers: {
      "content-type": "application/json",
      // The repair: the bank recognizes a transfer that it has made already.
      ...(process.env.IDEMPOTENT === "true" && { "idempotency-key": job.id }),
    },
    body: JSON.stringify(job.data),
  });
  if (!response.ok) throw new Error(`the bank answered ${response.status}`);
}

new Worker("payouts", pay, { connection: { url: process.env.REDIS_URL } })
  .on("stalled", (id) => console.log(`job ${id} has stalled`))
  .on("error", (error) => console.error(error.message));
