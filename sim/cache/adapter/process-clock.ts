/** Runs the production system clock on a simulated machine's timers. */
import { type Clock, createSystemClock, type ProcessTime, PROCESS_TIME } from "@phyxius/clock";
import type { Plan } from "../../engine/contract/plan.ts";
import { mistakeNote } from "../../engine/contract/system-note.ts";
import { changedEnv } from "../../engine/run/changed-env.ts";
import type { MachineEnv } from "../../engine/world/machines/machine-env.ts";
import type { Holdings } from "../monitors/holdings.ts";
import { hasFault } from "./uses.ts";

/**
 * Gives the machine the production clock if the plan sets `workPerTurn` or blocks an event loop. An idle node
 * must then have no timer that keeps its process alive.
 */
export function withProcessClock(
  machine: MachineEnv,
  plan: Pick<Plan, "thresholds" | "faults">,
  { add }: Pick<Holdings, "add">,
): MachineEnv {
  // Only these plans pay for the heartbeat that detects blocks.
  const detectsBlocks = hasFault(plan, "blocked-loop");
  const workPerTurn = plan.thresholds?.["workPerTurn"] ?? (detectsBlocks ? PROCESS_TIME.atOnce : undefined);
  if (workPerTurn === undefined) return machine;
  return changedEnv(machine, {
    clock: createProcessClock(machine, { atOnce: workPerTurn, detectsBlocks }, add),
  });
}

function createProcessClock(
  machine: Pick<MachineEnv, "timers" | "journal">,
  { atOnce, detectsBlocks }: Pick<ProcessTime, "atOnce" | "detectsBlocks">,
  holds: Holdings["add"],
): Clock {
  const { timers } = machine;
  const keepingAlive = new Set<object>();
  holds("timers that keep a process from ending", () => keepingAlive.size);

  function startIn(delayMs: number, ring: () => void) {
    return timers.start("mono", timers.now().monoMs + delayMs, ring);
  }

  const time: ProcessTime = {
    monoMs: () => timers.now().monoMs,
    wallMs: () => timers.now().wallMs,
    // Node.js timers count whole milliseconds, so a timer set partway through a millisecond fires that
    // fraction early.
    startTimer(ring, delayMs, argument, keepsAlive) {
      const timer = startIn(Math.max(1, delayMs) - (timers.now().monoMs % 1), () => {
        keepingAlive.delete(timer);
        ring(argument);
      });
      if (keepsAlive) keepingAlive.add(timer);
      return timer;
    },
    stopTimer(handle) {
      if (handle === undefined) return;
      const timer = handle as ReturnType<typeof startIn>;
      keepingAlive.delete(timer);
      timers.stop(timer);
    },
    // A plain microtask can stand in for "after all pending promises", because simulated time does not
    // advance within an event.
    afterPromises: queueMicrotask,
    nextTurn: (callback) => void startIn(0, callback),
    turnMs: 0,
    atOnce,
    detectsBlocks,
  };
  const report = (mistake: string): void => machine.journal(mistakeNote(mistake));

  return createSystemClock({
    time,
    standsStill: true,
    emit(event) {
      if (event.type === "time:interval:error") {
        report(`a timer called back, which threw ${String(event.error)}`);
      } else if (event.type === "time:sleep:end" && event.actualMs < event.durationMs - ROUNDING_MS) {
        report(`a sleep of ${event.durationMs} ms was over after ${event.actualMs} ms`);
      }
    },
  });
}

/** The tolerance for floating-point error in differences of fractional times. */
const ROUNDING_MS = 0.0005;
