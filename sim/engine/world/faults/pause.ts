import { z } from "zod";
import { amongShape } from "./fault-places.ts";
import { faultWindow, machineName, type FaultKind } from "./fault-kind.ts";

const faultSchema = z.strictObject({
  kind: z.literal("pause"),
  ...faultWindow,
  machine: machineName,
});

type Pause = z.infer<typeof faultSchema>;

export const pause = {
  kind: "pause",
  summary:
    "A machine stops while time goes on, and then does all overdue work at once. Causes: a long garbage collection, a calculation that blocks the event loop, a virtual machine that is paused or migrated, a laptop that is closed.",
  specShape: amongShape,
  faultSchema,
  machinesMin: 1,
  impairsNetwork: true,
  draw: (_spec, { targets, draw, startMs, endMs }) => ({
    kind: "pause",
    startMs,
    endMs,
    machine: draw.pick("machine", targets),
  }),
  machines: (fault) => [fault.machine],
  forgets: () => [],
  start: (world, fault) => world.machine(fault.machine).processor.impose(fault, { isPaused: true }),
  stop: (world, fault) => world.machine(fault.machine).processor.lift(fault),
} satisfies FaultKind<unknown, Pause>;
