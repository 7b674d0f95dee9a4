import { amongShape } from "./fault-places.ts";
import { machineFault } from "./machine-fault.ts";

export const tornWrite = machineFault({
  kind: "torn-write",
  summary:
    "A machine crashes in the middle of its next write to disk, and a part of the write stays. It restarts when the fault ends. Cause: a power failure at that moment.",
  specShape: amongShape,
  machinesMin: 1,
  impairsNetwork: false,
  forgets: (fault, { durability }) => (durability === "journal" ? [] : [fault.machine]),
  outages: ({ machine, startMs, endMs }) => [{ machine, startMs, endMs }],
  needsJournal: () => true,
  start(world, fault) {
    const { machine } = fault;
    world.disk(machine).armPowerCut(fault, () => world.crash(machine, { keepsDisk: true }));
  },
  stop(world, fault) {
    world.disk(fault.machine).disarmPowerCut(fault);
    world.restart(fault.machine);
  },
});
