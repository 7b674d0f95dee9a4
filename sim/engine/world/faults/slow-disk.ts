import { z } from "zod";
import { amongShape } from "./fault-places.ts";
import { factorRange } from "../quantities/quantity.ts";
import type { Range } from "../quantities/quantity-text.ts";
import { faultWindow, machineName, type FaultKind } from "./fault-kind.ts";

const faultSchema = z.strictObject({
  kind: z.literal("slow-disk"),
  ...faultWindow,
  machine: machineName,
  /** Everything that the machine's disk does takes this many times as long. */
  factor: z.number().min(1).max(1000),
});

type SlowDisk = z.infer<typeof faultSchema>;

interface SlowDiskSpec {
  readonly factor: Range;
}

export const slowDisk = {
  kind: "slow-disk",
  summary:
    "Syncs of a machine's disk take many times as long. Causes: a failing disk that retries, a RAID that is rebuilt, a neighbour that uses up the quota of the volume.",
  specShape: {
    ...amongShape,
    factor: factorRange.prefault("10..1000").describe("How many times as long a sync takes."),
  },
  faultSchema,
  machinesMin: 1,
  impairsNetwork: true,
  draw: (spec, { targets, draw, startMs, endMs }) => ({
    kind: "slow-disk",
    startMs,
    endMs,
    machine: draw.pick("machine", targets),
    factor: Math.round(draw.between("factor", spec.factor.min, spec.factor.max) * 10) / 10,
  }),
  machines: (fault) => [fault.machine],
  forgets: () => [],
  needsJournal: () => true,
  start: (world, fault) =>
    world
      .disk(fault.machine)
      .impose(fault, { delayFactor: fault.factor, untilUs: Math.round(fault.endMs * 1000) }),
  stop: (world, fault) => world.disk(fault.machine).lift(fault),
} satisfies FaultKind<SlowDiskSpec, SlowDisk>;
