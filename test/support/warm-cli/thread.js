// A thread of `pool.js`. An entry reads its setup from `workerData` when it is evaluated.
import { workerData } from "node:worker_threads";
import { enterProject, project as current } from "./forget.js";

const env = { ...process.env };

export default async function work({ entry, setup, project, task }) {
  // A machine file may have loaded variables.
  if (project !== current)
    for (const name of Object.keys(process.env)) if (!(name in env)) delete process.env[name];
  await enterProject(project);
  workerData[1] = setup;
  return (await import(entry)).default(task);
}
