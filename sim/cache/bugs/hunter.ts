import { workerData } from "node:worker_threads";
import { openControl } from "../../engine/threads/control.ts";
import { hunt, type Hunt } from "./hunt.ts";
import type { HunterSetup, HuntTask } from "./hunter-pool.ts";
import { loadBank } from "./bug.ts";

// The first element of `workerData` is reserved for the thread pool.
const [, setup] = workerData as [unknown, HunterSetup];
const control = openControl(setup.control);

// Load the bug bank before the worker reports that it is ready, as `worker.ts` does. If that fails, the first
// task throws the error.
const loaded = await loadBank(setup.bankModule).catch((error: unknown) => ({ error }));

/** Searches one range of seeds for a run that exposes one planted bug. Runs in a worker thread. */
export default async function work({ bug: name, scenario, seeds }: HuntTask): Promise<Hunt> {
  if ("error" in loaded) throw loaded.error;
  const { bugs, invariants } = loaded;
  const bug = bugs.find((each) => each.name === name);
  if (bug === undefined) throw new RangeError(`no bug is called "${name}"`);
  return hunt({ bug, scenario, invariants, seeds, isStopped: () => control.isStopRequested() });
}
