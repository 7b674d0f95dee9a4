import { z } from "zod";
import { factorRange, shareRange } from "../quantities/quantity.ts";
import { amongShape } from "./fault-places.ts";
import { machineFault } from "./define-fault.ts";
import { drawFactor, drawShare } from "./draw-amount.ts";
import { delayFactor, probability } from "./fault-kind.ts";

const fileName = z.string().min(1).max(255).optional();

export const bitRot = machineFault({
  kind: "bit-rot",
  summary:
    "A machine crashes, and when it restarts, one bit of its synced data has flipped. Causes: ageing flash, a bad cable, a bug in a controller.",
  effect: "stop",
  scope: "disk",
  destroys: "integrity",
  real: true,
  specShape: {
    ...amongShape,
    file: fileName.describe("For data in a folder: the name of the file to damage, without its path."),
  },
  fields: { file: fileName },
  draw: ({ file }) => (file === undefined ? {} : { file }),
  start(world, fault) {
    world.crash(fault.machine, { keepsDisk: true });
    world.disk(fault.machine).rot(fault.file);
  },
});

export const fullDisk = machineFault({
  kind: "full-disk",
  summary:
    "A machine's disk is full until the fault ends. Causes: logs that are not rotated, a backup in the wrong place, a quota.",
  effect: "error",
  scope: "disk",
  destroys: "nothing",
  real: true,
  specShape: amongShape,
  start: (world, fault) => world.disk(fault.machine).impose(fault, { isFull: true }),
});

export const slowDisk = machineFault({
  kind: "slow-disk",
  summary:
    "Syncs of a machine's disk take many times as long. Causes: a failing disk that retries, a RAID that is rebuilt, a neighbour that uses up the quota of the volume.",
  effect: "slow",
  scope: "disk",
  destroys: "nothing",
  real: false,
  specShape: {
    ...amongShape,
    factor: factorRange.prefault("10..1000").describe("How many times as long a sync takes."),
  },
  fields: {
    factor: delayFactor,
  },
  draw: (spec, { draw }) => ({
    factor: drawFactor(draw, spec.factor),
  }),
  start: (world, fault) =>
    world
      .disk(fault.machine)
      .impose(fault, { delayFactor: fault.factor, untilUs: Math.round(fault.endMs * 1000) }),
});

export const syncFailure = machineFault({
  kind: "sync-failure",
  summary:
    "Syncs of a machine's disk fail with some probability, and the lost data stays lost even if a later sync succeeds. Causes: a loose cable, a network volume that is detached, a thin pool without space.",
  effect: "error",
  scope: "disk",
  destroys: "nothing",
  real: false,
  specShape: { ...amongShape, share: shareRange.prefault("100%").describe("Probability that a sync fails.") },
  fields: {
    /** Probability that a sync, or a replacement of the file, fails. */
    share: probability,
  },
  draw: (spec, { draw }) => ({ share: drawShare(draw, spec.share) }),
  start: (world, fault) => world.disk(fault.machine).impose(fault, { failure: fault.share }),
});

export const tornWrite = machineFault({
  kind: "torn-write",
  summary:
    "A machine crashes in the middle of its next write to disk, and a part of the write stays. It restarts when the fault ends. Cause: a power failure at that moment.",
  effect: "stop",
  scope: "disk",
  destroys: "memory",
  real: false,
  isDeferred: true,
  specShape: amongShape,
  start(world, fault) {
    const { machine } = fault;
    world.disk(machine).armPowerCut(fault, () => world.crash(machine, { keepsDisk: true }));
  },
  stop(world, fault) {
    world.disk(fault.machine).disarmPowerCut(fault);
    world.restart(fault.machine);
  },
});
