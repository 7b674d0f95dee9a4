// Accepts payouts, and leaves the work to the queue.
import { createServer } from "node:http";
import { json } from "node:stream/consumers";
import { Queue } from "bullmq";

const queue = new Queue("payouts", { connection: { url: process.env.REDIS_URL } });
queue.on("error", (error) => console.error(error.message));

createServer(async (request, response) => {
  try {
    const payout = await json(request);
    // The id keeps a repeated request from adding a second job.
    await queue.add("pay", payout, { jobId: payout.id });
    response.writeHead(202).end();
  } catch {
    response.writeHead(503).end();
  }
}).listen(process.env.PORT);
