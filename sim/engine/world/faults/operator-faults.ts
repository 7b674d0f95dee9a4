/** Restarts in which an operator or an orchestrator gives a machine the wrong disk, or another name. */
import { z } from "zod";
import { countRangeBetween } from "../quantities/quantity.ts";
import { machineFault } from "./define-fault.ts";
import { amongShape } from "./fault-places.ts";

const shared = { effect: "stop", real: false, needsConnections: true, needsDiscovery: true } as const;

export const olderDisk = machineFault({
  kind: "older-disk",
  summary:
    "A machine's disk is copied when the fault begins. When it ends, the machine restarts on that copy, without what it has acknowledged since. Causes: a restored backup of one node, a reverted snapshot of a virtual machine.",
  scope: "disk",
  destroys: "integrity",
  isDeferred: true,
  specShape: amongShape,
  ...shared,
  start: (world, fault) => world.disk(fault.machine).backUp(fault),
  stop(world, fault) {
    world.crash(fault.machine, { keepsDisk: true });
    world.disk(fault.machine).restoreBackup(fault);
    world.restart(fault.machine);
  },
});

const RESIZES_MAX = 5;

export const foreignDisk = machineFault({
  kind: "foreign-disk",
  summary:
    "A machine restarts on its disk from an earlier cluster with the same names and settings. When the fault ends, it restarts on an empty disk. A spare runs only during the fault. Cause: a volume that outlived its cluster, as those of a Kubernetes StatefulSet do.",
  scope: "disk",
  destroys: "integrity",
  specShape: {
    ...amongShape,
    resizes: countRangeBetween(0, RESIZES_MAX)
      .prefault("0..1")
      .describe("How often the earlier cluster grew and shrank again."),
  },
  fields: {
    /**
     * The fault mounts a disk from a different cluster. This is how many times that cluster grew and shrank
     * again, which makes the membership stored on the disk look newer.
     */
    resizes: z.number().int().min(0).max(RESIZES_MAX),
  },
  ...shared,
  isTimed: true,
  draw: ({ resizes }, { draw }) => ({ resizes: draw.int("resizes", resizes.min, resizes.max) }),
  start(world, { machine, resizes }) {
    world.crash(machine, { keepsDisk: true });
    world.disk(machine).mountForeign(resizes);
    // Use `start` rather than `restart`, which would not start a spare machine that is out of use.
    world.machine(machine).start();
  },
  stop(world, { machine }) {
    world.crash(machine);
    world.restart(machine);
  },
});

export const newName = machineFault({
  kind: "new-name",
  summary:
    "A machine crashes, and restarts at the same address under a new name and with an empty disk. Cause: a container that is created again, and whose node is named after its host.",
  scope: "machine",
  destroys: "disk",
  specShape: amongShape,
  ...shared,
  isOneCrash: true,
  start(world, { machine }) {
    world.crash(machine);
    world.machine(machine).rename();
  },
});
