/** Saves a job for each request. */
import Queue from "bee-queue";
import { answerWith } from "./requests.mjs";

const queue = new Queue("mails", { redis: { host: "redis" }, isWorker: false });
queue.on("error", () => {});
await queue.ready().catch(() => process.exit(1));

answerWith(async () => (await queue.createJob({}).save()).id);
