/**
 * Measures the CPU and wall time of a long server step, from the controller's periodic reports of the running
 * thread.
 */
import { readFileSync } from "node:fs";
import type { TimeSpent } from "../../../engine/threads/run-limit.ts";

/** The interval between the controller's reports. Must match `BUSY_MS` in `native/controller.c`. */
const REPORT_MS = 500;
/** `/proc` counts in USER_HZ, which is 100 on x86-64 and arm64. */
const TICK_MS = 10;

/** Returns the CPU time that a thread has used, or null if the thread has exited. */
function cpuMsOf(thread: number): number | null {
  try {
    const text = readFileSync(`/proc/${thread}/task/${thread}/stat`, "latin1");
    // See proc(5). Skip past the process name, which is in parentheses and may contain spaces.
    const [user, system] = text
      .slice(text.lastIndexOf(")") + 2)
      .split(" ")
      .slice(11, 13);
    return (Number(user) + Number(system)) * TICK_MS;
  } catch {
    return null;
  }
}

/** @returns a function to call on each controller report, which returns the time spent so far */
export function createStepMeter(): (thread: number) => TimeSpent {
  const latestMs = new Map<number, number>();
  let [cpuMs, wallMs] = [0, 0];
  return (thread) => {
    const nowMs = cpuMsOf(thread);
    if (nowMs !== null) {
      cpuMs += nowMs - (latestMs.get(thread) ?? nowMs);
      latestMs.set(thread, nowMs);
    }
    wallMs += REPORT_MS;
    return { cpuMs, wallMs };
  };
}
