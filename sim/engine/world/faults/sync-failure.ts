import { shareRange } from "../quantities/quantity.ts";
import { drawShare } from "./draw-amount.ts";
import { probability } from "./fault-kind.ts";
import { amongShape } from "./fault-places.ts";
import { machineFault } from "./machine-fault.ts";

export const syncFailure = machineFault({
  kind: "sync-failure",
  summary:
    "Syncs of a machine's disk fail with some probability, and the lost data stays lost even if a later sync succeeds. Causes: a loose cable, a network volume that is detached, a thin pool without space.",
  specShape: { ...amongShape, share: shareRange.prefault("100%").describe("Probability that a sync fails.") },
  fields: {
    /** Probability that a sync, or a replacement of the file, fails. */
    share: probability,
  },
  machinesMin: 1,
  impairsNetwork: true,
  draw: (spec, { draw }) => ({ share: drawShare(draw, spec.share) }),
  needsJournal: () => true,
  start: (world, fault) => world.disk(fault.machine).impose(fault, { failure: fault.share }),
  stop: (world, fault) => world.disk(fault.machine).lift(fault),
});
