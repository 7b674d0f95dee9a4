import process from "node:process";

/** Kills a process and all that it has started, if they still exist. */
export function killGroup(id: number): void {
  signalGroup(id, "SIGKILL");
}

/** @param id a process that leads a group of its own */
export function signalGroup(id: number, signal: NodeJS.Signals): void {
  try {
    process.kill(-id, signal);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ESRCH") throw error;
  }
}
