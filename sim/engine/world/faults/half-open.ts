import { amongShape } from "./fault-places.ts";
import { crashEffect, keepsDiskField, keepsDiskOf, keptOrLost } from "./kept-disk.ts";
import { machineFault } from "./machine-fault.ts";

export const halfOpen = machineFault({
  kind: "half-open",
  summary:
    "A machine loses power and restarts later. Its peers keep half-open connections until they send something and are refused. Causes: a broken power supply, a virtual machine that is destroyed, a host that panics.",
  specShape: { disk: keptOrLost, ...amongShape },
  fields: { ...keepsDiskField },
  machinesMin: 2,
  impairsNetwork: false,
  needsConnections: true,
  draw: keepsDiskOf,
  ...crashEffect,
  start: (world, fault) =>
    world.crash(fault.machine, { keepsDisk: fault.keepsDisk === true, isSilent: true }),
  stop: (world, fault) => world.restart(fault.machine),
});
