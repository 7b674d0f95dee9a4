import { factorRange } from "../quantities/quantity.ts";
import { drawFactor } from "./draw-amount.ts";
import { delayFactor } from "./fault-kind.ts";
import { amongShape } from "./fault-places.ts";
import { machineFault } from "./machine-fault.ts";

export const slow = machineFault({
  kind: "slow",
  summary:
    "A machine answers, but many times later than the others. Causes: a failing disk, a noisy neighbour, a saturated network card (a gray failure).",
  specShape: { factor: factorRange.prefault("10..50"), ...amongShape },
  fields: {
    /** Every message to or from the machine takes this many times as long. */
    factor: delayFactor,
  },
  machinesMin: 1,
  impairsNetwork: true,
  draw: (spec, { draw }) => ({
    factor: drawFactor(draw, spec.factor),
  }),
  start: (world, fault) =>
    world.network.impose(fault, {
      matches: (from, to) => from === fault.machine || to === fault.machine,
      delayFactor: fault.factor,
    }),
  stop: (world, fault) => world.network.lift(fault),
});
