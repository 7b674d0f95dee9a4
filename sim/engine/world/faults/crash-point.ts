import { z } from "zod";
import { countRange } from "../quantities/quantity.ts";
import { amongShape } from "./fault-places.ts";
import { crashEffect, keepsDiskField, keepsDiskOf, keptOrLost } from "./kept-disk.ts";
import { machineFault } from "./machine-fault.ts";

const HITS_MAX = 1000;

export const crashPoint = machineFault({
  kind: "crash-point",
  summary:
    "A machine crashes at a named point of its own code, between two steps that belong together, and restarts with empty memory when the fault ends. Cause: a power failure at the worst moment.",
  specShape: {
    point: z.string().min(1).max(128).optional().describe("A crash point of the system. Default: any."),
    hits: countRange
      .prefault("1..5")
      .describe("The machine crashes when it reaches the point for the n-th time."),
    disk: keptOrLost,
    ...amongShape,
  },
  fields: {
    /** The name of a crash point in the system's code. */
    point: z.string().min(1).max(128),
    /** The machine crashes when it reaches the point for this many times. */
    hits: z.number().int().min(1).max(HITS_MAX),
    ...keepsDiskField,
  },
  machinesMin: 1,
  impairsNetwork: false,
  draw: (spec, { crashpoints, draw }) => ({
    point: spec.point ?? (crashpoints.length === 0 ? "none" : draw.pick("point", crashpoints)),
    hits: Math.max(1, Math.min(HITS_MAX, draw.int("hits", spec.hits.min, spec.hits.max))),
    ...keepsDiskOf(spec),
  }),
  ...crashEffect,
  start: (world, fault) => world.hooks.arm(fault, { ...fault, keepsDisk: fault.keepsDisk === true }),
  stop(world, fault) {
    world.hooks.disarm(fault);
    world.restart(fault.machine);
  },
});
