import { amongShape } from "./fault-places.ts";
import { machineFault } from "./machine-fault.ts";

export const acceptOnly = machineFault({
  kind: "accept-only",
  summary:
    "A machine's connections are reset, and whoever connects to it again is accepted but never gets an answer. It can still connect to others. Causes: a proxy that has lost the machine, or a full accept queue.",
  specShape: amongShape,
  machinesMin: 2,
  impairsNetwork: true,
  needsConnections: true,
  start(world, fault) {
    const { machine } = fault;
    world.sockets.impose(fault, { matches: (_from, to) => to === machine, isUnanswered: true });
    world.sockets.breakAll(world.machine(machine));
  },
  stop: (world, fault) => world.sockets.lift(fault),
});
