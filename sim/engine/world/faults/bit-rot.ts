import { amongShape } from "./fault-places.ts";
import { machineFault } from "./machine-fault.ts";

export const bitRot = machineFault({
  kind: "bit-rot",
  summary:
    "A machine crashes, and when it restarts, one bit of its synced data has flipped. Causes: ageing flash, a bad cable, a bug in a controller.",
  specShape: amongShape,
  machinesMin: 1,
  impairsNetwork: false,
  forgets: (fault) => [fault.machine],
  needsJournal: () => true,
  start(world, fault) {
    world.crash(fault.machine, { keepsDisk: true });
    world.disk(fault.machine).rot();
  },
  stop: (world, fault) => world.restart(fault.machine),
});
