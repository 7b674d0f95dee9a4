import { z } from "zod";
import { faultWindow, machineName, type FaultKind } from "./fault-kind.ts";
import { amongShape } from "./fault-places.ts";
import {
  type DiskSpec,
  isForgetting,
  keepsDiskField,
  keepsDiskOf,
  keptOrLost,
  wantsDisk,
} from "./kept-disk.ts";

const faultSchema = z.strictObject({
  kind: z.literal("half-open"),
  ...faultWindow,
  machine: machineName,
  ...keepsDiskField,
});

type HalfOpen = z.infer<typeof faultSchema>;

export const halfOpen = {
  kind: "half-open",
  summary:
    "A machine loses power and restarts later. Its peers keep half-open connections until they send something and are refused. Causes: a broken power supply, a virtual machine that is destroyed, a host that panics.",
  specShape: { disk: keptOrLost, ...amongShape },
  faultSchema,
  machinesMin: 2,
  impairsNetwork: false,
  needsConnections: true,
  draw: (spec, { targets, draw, startMs, endMs }) => ({
    kind: "half-open",
    startMs,
    endMs,
    machine: draw.pick("machine", targets),
    ...keepsDiskOf(spec),
  }),
  machines: (fault) => [fault.machine],
  forgets: (fault, cluster) => (isForgetting(fault, cluster) ? [fault.machine] : []),
  outages: ({ machine, startMs, endMs }) => [{ machine, startMs, endMs }],
  needsJournal: wantsDisk,
  start: (world, fault) =>
    world.crash(fault.machine, { keepsDisk: fault.keepsDisk === true, isSilent: true }),
  stop: (world, fault) => world.restart(fault.machine),
} satisfies FaultKind<DiskSpec, HalfOpen>;
