import { performance } from "node:perf_hooks";
import { getHeapStatistics } from "node:v8";
import { resourceLimits } from "node:worker_threads";
import { counted, span } from "../campaign/report/text/units.ts";
import type { Plan } from "../engine/contract/plan.ts";
import { AbortedError } from "../engine/kernel/kernel.ts";
import type { KernelStep } from "../engine/kernel/trace-sink.ts";
import { type Replay, replay } from "../engine/trace/replay.ts";

const MIB = 1024 * 1024;
/**
 * Node.js ends the process when its memory is full, without a useful message. This reserve holds the events until the next
 * check, and the report.
 */
const RESERVE = { share: 0.05, bytes: 16 * MIB };
/** The part of the limit that short-lived objects use. Worker threads have a larger one. */
const YOUNG_BYTES = (resourceLimits.maxYoungGenerationSizeMb ?? 48) * MIB;

/** The start of a run says little about the rest. */
const SHARE_MIN = 0.01;
const STEPS_PER_CHECK = 1024;
/** Taken before any run, whose guards forbid the function. */
const heapStatistics = getHeapStatistics;

const REPORT_AFTER_MS = 10_000;
const LONG_MS = 60_000;

/** Watches the time and memory of a run. */
export interface ReplayWatch {
  /** Call it regularly with the virtual time; true if there is no memory for more events. */
  readonly isFull: (nowUs: number) => boolean;
  /** For the recorded run, which it ends with an AbortedError. The kernel asks `isFull` too rarely for a small heap. */
  readonly step: (step: KernelStep) => void;
  /** Why the run could not go on; null when it could. */
  readonly problem: () => string | null;
}

/** @param say called once if the run will take long */
export function watchReplay(plan: Plan, say: (line: string) => void): ReplayWatch {
  const machines = counted(plan.cluster.machines.length, "machine");
  let startedMs: number | null = null;
  // Trials end long before the end of their plan.
  let isReported = plan.trials !== undefined;
  let problem: string | null = null;
  let stepCount = 0;
  return {
    isFull(nowUs) {
      const share = nowUs / 1000 / plan.phases.endMs;
      startedMs ??= performance.now();
      const elapsedMs = performance.now() - startedMs;
      if (!isReported && share > 0 && elapsedMs > REPORT_AFTER_MS) {
        isReported = true;
        const neededMs = elapsedMs / share;
        if (neededMs > LONG_MS) say(`a run of these ${machines} takes about ${span(neededMs)} to record`);
      }
      problem ??= roomProblem(share, machines);
      return problem !== null;
    },
    step({ timeUs }) {
      if (++stepCount % STEPS_PER_CHECK !== 0) return;
      problem ??= roomProblem(timeUs / 1000 / plan.phases.endMs, machines);
      if (problem !== null) throw new AbortedError("the run was stopped");
    },
    problem: () => problem,
  };
}

/**
 * Replays a plan for its page.
 *
 * @throws AbortedError if the events do not fit into memory, and any error of the run
 */
export function replayWithinRoom(plan: Plan, options: Parameters<typeof replay>[1]): Promise<Replay> {
  const { isFull, step } = watchReplay(plan, () => undefined);
  return replay(plan, { ...options, isAborted: isFull, trace: { event() {}, step } });
}

function roomProblem(share: number, machines: string): string | null {
  const { used_heap_size: used, heap_size_limit } = heapStatistics();
  const limit = heap_size_limit - YOUNG_BYTES;
  if (used < limit * (1 - RESERVE.share) - RESERVE.bytes) return null;
  const neededMib = Math.ceil(((limit / Math.max(share, SHARE_MIN)) * 1.5) / MIB / 1000) * 1000;
  return (
    `the run is too large to record: ${Math.floor(share * 100)}% of it already fills the ${Math.floor(limit / MIB)} MB that ` +
    `Node.js may take; NODE_OPTIONS=--max-old-space-size=${neededMib} allows more, and fewer machines than these ` +
    `${machines}, fewer operations or shorter phases need less`
  );
}
