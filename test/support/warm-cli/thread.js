// A thread of `pool.js`. An entry reads its setup from `workerData` when it is evaluated.
import { workerData } from "node:worker_threads";

export default async function work({ entry, setup, task }) {
  workerData[1] = setup;
  return (await import(entry)).default(task);
}
