import { z } from "zod";
import { countRangeBetween } from "../quantities/quantity.ts";
import { amongShape } from "./fault-places.ts";
import { crashEffect, keepsDiskField, keepsDiskOf, keptOrLost } from "./kept-disk.ts";
import { keepsKernelField, keepsKernelOf, stopsShape } from "./kept-kernel.ts";
import { machineFault } from "./machine-fault.ts";

const EVENTS_MAX = 1_000_000;

export const crashAt = machineFault({
  kind: "crash-at",
  summary:
    "A machine crashes right after its n-th event, perhaps in the middle of an operation, and restarts with empty memory when the fault ends. This finds crashes between sending and receiving, which crashes at a given time miss.",
  specShape: {
    disk: keptOrLost,
    ...stopsShape,
    ...amongShape,
    afterEvents: countRangeBetween(1, EVENTS_MAX)
      .prefault("1..100")
      .describe("After how many of its events the machine dies, counted from the start of the fault."),
  },
  fields: {
    /**
     * The machine crashes right after its n-th event since the start of the fault: a message, a timer or a
     * call. If there are fewer events, it does not crash.
     */
    afterEvents: z.number().int().min(1).max(EVENTS_MAX),
    ...keepsDiskField,
    ...keepsKernelField,
  },
  machinesMin: 1,
  impairsNetwork: false,
  draw: (spec, { draw }) => ({
    afterEvents: draw.int("afterEvents", spec.afterEvents.min, spec.afterEvents.max),
    ...keepsDiskOf(spec),
    ...keepsKernelOf(spec),
  }),
  ...crashEffect,
  start(world, fault) {
    const { machine, afterEvents } = fault;
    world.machine(machine).processor.countDown(fault, afterEvents, () => world.crash(machine, fault));
  },
  stop(world, fault) {
    world.machine(fault.machine).processor.stopCounting(fault);
    world.restart(fault.machine);
  },
});
