import { amongShape } from "./fault-places.ts";
import { crashEffect, keepsDiskField, keepsDiskOf, keptOrLost } from "./kept-disk.ts";
import { keepsKernelField, keepsKernelOf, stopsShape } from "./kept-kernel.ts";
import { machineFault } from "./machine-fault.ts";

export const crash = machineFault({
  kind: "crash",
  summary:
    "A machine crashes between two events and restarts later with empty memory. Causes: a power failure, an out-of-memory kill, a redeployed container.",
  specShape: { disk: keptOrLost, ...stopsShape, ...amongShape },
  fields: { ...keepsDiskField, ...keepsKernelField },
  machinesMin: 1,
  impairsNetwork: false,
  draw: (spec) => ({ ...keepsDiskOf(spec), ...keepsKernelOf(spec) }),
  ...crashEffect,
  isOneCrash: true,
  start: (world, fault) => world.crash(fault.machine, fault),
  stop: (world, fault) => world.restart(fault.machine),
});
