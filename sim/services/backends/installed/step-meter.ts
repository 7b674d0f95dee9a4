/** Measures a long step of a server, from the controller's reports of which thread has the turn. */
import { readFileSync } from "node:fs";
import type { TimeSpent } from "../../../engine/threads/run-limit.ts";

/** `BUSY_MS` of `native/controller.c`. */
const REPORT_MS = 500;
/** `/proc` counts in USER_HZ, which is 100 on x86-64 and arm64. */
const TICK_MS = 10;

/** Null if it has ended. */
function cpuMsOf(thread: number): number | null {
  try {
    const text = readFileSync(`/proc/${thread}/task/${thread}/stat`, "latin1");
    // See proc(5). The name, in parentheses, may have spaces.
    const [user, system] = text
      .slice(text.lastIndexOf(")") + 2)
      .split(" ")
      .slice(11, 13);
    return (Number(user) + Number(system)) * TICK_MS;
  } catch {
    return null;
  }
}

/** @returns a function to call with each report, which gives the time so far */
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
