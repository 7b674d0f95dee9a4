import { z } from "zod";
import { durationRange } from "../quantities/quantity.ts";
import { drawPositiveMs } from "./draw-amount.ts";
import { amongShape } from "./fault-places.ts";
import { machineFault } from "./machine-fault.ts";

const COST_MS_MAX = 60_000;

export const slowCpu = machineFault({
  kind: "slow-cpu",
  summary:
    "Each event on a machine takes some time, so that events queue up. Causes: a noisy neighbour that uses the CPU, a container that is throttled, a machine that swaps (a gray failure).",
  specShape: {
    ...amongShape,
    cost: durationRange
      .prefault("1ms..50ms")
      .describe("What each message, timer and call costs the machine."),
  },
  fields: {
    /** How long each event on the machine takes: a message, a timer or a call. */
    costMs: z.number().min(0.001).max(COST_MS_MAX),
  },
  machinesMin: 1,
  impairsNetwork: true,
  checkSpec({ cost }) {
    if (cost.min === 0) return [{ field: "cost", message: "expected more than 0ms" }];
    return cost.max > COST_MS_MAX ? [{ field: "cost", message: "expected at most 1m" }] : [];
  },
  draw: (spec, { draw }) => ({
    costMs: drawPositiveMs(draw, "cost", spec.cost),
  }),
  start: (world, fault) =>
    world.machine(fault.machine).processor.impose(fault, { costUs: Math.round(fault.costMs * 1000) }),
  stop: (world, fault) => world.machine(fault.machine).processor.lift(fault),
});
