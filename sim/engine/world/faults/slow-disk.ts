import { factorRange } from "../quantities/quantity.ts";
import { drawFactor } from "./draw-amount.ts";
import { delayFactor } from "./fault-kind.ts";
import { amongShape } from "./fault-places.ts";
import { machineFault } from "./machine-fault.ts";

export const slowDisk = machineFault({
  kind: "slow-disk",
  summary:
    "Syncs of a machine's disk take many times as long. Causes: a failing disk that retries, a RAID that is rebuilt, a neighbour that uses up the quota of the volume.",
  specShape: {
    ...amongShape,
    factor: factorRange.prefault("10..1000").describe("How many times as long a sync takes."),
  },
  fields: {
    /** Everything that the machine's disk does takes this many times as long. */
    factor: delayFactor,
  },
  machinesMin: 1,
  impairsNetwork: true,
  draw: (spec, { draw }) => ({
    factor: drawFactor(draw, spec.factor),
  }),
  needsJournal: () => true,
  start: (world, fault) =>
    world
      .disk(fault.machine)
      .impose(fault, { delayFactor: fault.factor, untilUs: Math.round(fault.endMs * 1000) }),
  stop: (world, fault) => world.disk(fault.machine).lift(fault),
});
