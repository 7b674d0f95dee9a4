import { z } from "zod";
import {
  type DiskSpec,
  isForgetting,
  keepsDiskField,
  keepsDiskOf,
  keptOrLost,
  wantsDisk,
} from "./kept-disk.ts";
import { keepsKernelField, keepsKernelOf, stopsShape, type StopsSpec } from "./kept-kernel.ts";
import { faultWindow, machineName, type FaultKind } from "./fault-kind.ts";
import { amongShape } from "./fault-places.ts";

const faultSchema = z.strictObject({
  kind: z.literal("crash"),
  ...faultWindow,
  machine: machineName,
  ...keepsDiskField,
  ...keepsKernelField,
});

type Crash = z.infer<typeof faultSchema>;

export const crash = {
  kind: "crash",
  summary:
    "A machine crashes between two events and restarts later with empty memory. Causes: a power failure, an out-of-memory kill, a redeployed container.",
  specShape: {
    disk: keptOrLost,
    ...stopsShape,
    ...amongShape,
  },
  faultSchema,
  machinesMin: 1,
  impairsNetwork: false,
  draw: (spec, { targets, draw, startMs, endMs }) => ({
    kind: "crash",
    startMs,
    endMs,
    machine: draw.pick("machine", targets),
    ...keepsDiskOf(spec),
    ...keepsKernelOf(spec),
  }),
  machines: (fault) => [fault.machine],
  forgets: (fault, cluster) => (isForgetting(fault, cluster) ? [fault.machine] : []),
  outages: ({ machine, startMs, endMs }) => [{ machine, startMs, endMs }],
  isOneCrash: true,
  needsJournal: wantsDisk,
  start: (world, fault) => world.crash(fault.machine, fault),
  stop: (world, fault) => world.restart(fault.machine),
} satisfies FaultKind<DiskSpec & StopsSpec, Crash>;
