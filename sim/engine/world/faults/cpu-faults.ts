import { z } from "zod";
import { durationRange } from "../quantities/quantity.ts";
import { amongShape } from "./fault-places.ts";
import { machineFault } from "./define-fault.ts";
import { drawPositiveMs } from "./draw-amount.ts";

export const pause = machineFault({
  kind: "pause",
  summary:
    "A machine stops while time goes on, and then does all overdue work at once, in order of arrival. Causes: a long garbage collection, a virtual machine that is paused or migrated, a laptop that is closed.",
  effect: "pause",
  scope: "cpu",
  destroys: "nothing",
  real: true,
  specShape: amongShape,
  start: (world, fault) => world.machine(fault.machine).processor.impose(fault, { isPaused: true }),
});

const COST_MS_MAX = 60_000;

export const slowCpu = machineFault({
  kind: "slow-cpu",
  summary:
    "Each event on a machine takes some time, so that events queue up. Causes: a noisy neighbour that uses the CPU, a container that is throttled, a machine that swaps (a gray failure).",
  effect: "slow",
  scope: "cpu",
  destroys: "nothing",
  real: true,
  specShape: {
    ...amongShape,
    cost: durationRange
      .prefault("1ms..50ms")
      .describe("The CPU time that each message, timer and call takes."),
    lateReadings: z
      .boolean()
      .default(false)
      .describe(
        "Whether the process loses that time between reading its monotonic clock and its wall clock, " +
          "so that the wall clock seems to jump.",
      ),
  },
  fields: {
    /** How long each event on the machine takes: a message, a timer or a call. */
    costMs: z.number().min(0.001).max(COST_MS_MAX),
    /** Whether that time passes between the readings of the two clocks, instead of before the event. */
    hasLateReadings: z.boolean().optional(),
  },
  checkSpec({ cost }) {
    if (cost.min === 0) return [{ field: "cost", message: "expected more than 0ms" }];
    return cost.max > COST_MS_MAX ? [{ field: "cost", message: "expected at most 1m" }] : [];
  },
  draw: (spec, { draw }) => ({
    costMs: drawPositiveMs(draw, "cost", spec.cost),
    ...(spec.lateReadings && { hasLateReadings: true }),
  }),
  start: (world, fault) =>
    world.machine(fault.machine).processor.impose(fault, {
      costUs: Math.round(fault.costMs * 1000),
      hasLateReadings: fault.hasLateReadings === true,
    }),
});

export const ANY_PROCESS = "any";
const processName = z.string().min(1).max(64);

export const killProcess = machineFault({
  kind: "kill-process",
  summary:
    "One of the system's background processes fails with an error at the start, and must be running again by the end. Cause: an unexpected exception in a thread that nothing supervises.",
  effect: "none",
  scope: "process",
  destroys: "nothing",
  real: "instrumented",
  specShape: {
    ...amongShape,
    process: processName
      .prefault(ANY_PROCESS)
      .describe(
        'The name of a background process, such as "repair". Default: one chosen at random each time.',
      ),
  },
  fields: {
    /** The name of one of the system's background processes. With "any", the run chooses one. */
    process: processName,
  },
  draw: (spec) => ({ process: spec.process }),
  start: (world, fault) =>
    world.machine(fault.machine).killProcess(fault.process === ANY_PROCESS ? null : fault.process),
});
