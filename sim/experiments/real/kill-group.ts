import process from "node:process";

/** Kills a process and all of its descendants in the same process group, if they still exist. */
export function killGroup(id: number): void {
  signalGroup(id, "SIGKILL");
}

/** Sends a signal to the process group whose leader is `id`, if it still exists. */
export function signalGroup(id: number, signal: NodeJS.Signals): void {
  try {
    process.kill(-id, signal);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ESRCH") throw error;
  }
}
