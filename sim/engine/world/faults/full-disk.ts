import { amongShape } from "./fault-places.ts";
import { machineFault } from "./machine-fault.ts";

export const fullDisk = machineFault({
  kind: "full-disk",
  summary:
    "A machine's disk is full until the fault ends. Causes: logs that are not rotated, a backup in the wrong place, a quota.",
  specShape: amongShape,
  machinesMin: 1,
  impairsNetwork: true,
  needsJournal: () => true,
  start: (world, fault) => world.disk(fault.machine).impose(fault, { isFull: true }),
  stop: (world, fault) => world.disk(fault.machine).lift(fault),
});
