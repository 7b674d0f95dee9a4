import { amongShape } from "./fault-places.ts";
import { machineFault } from "./machine-fault.ts";

export const pause = machineFault({
  kind: "pause",
  summary:
    "A machine stops while time goes on, and then does all overdue work at once. Causes: a long garbage collection, a calculation that blocks the event loop, a virtual machine that is paused or migrated, a laptop that is closed.",
  specShape: amongShape,
  machinesMin: 1,
  impairsNetwork: true,
  start: (world, fault) => world.machine(fault.machine).processor.impose(fault, { isPaused: true }),
  stop: (world, fault) => world.machine(fault.machine).processor.lift(fault),
});
