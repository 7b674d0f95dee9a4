import { setTimeout as sleep } from "node:timers/promises";

/** Runs `task` for as long as the process lives, with a pause before each run. Errors are logged. */
export async function repeat(pauseMs, task) {
  for (;;) {
    await sleep(pauseMs);
    try {
      await task();
    } catch (error) {
      console.error(`${task.name}:`, error.message);
    }
  }
}
