import { z } from "zod";
import { faultWindow, machineName, type FaultKind } from "./fault-kind.ts";
import { amongShape } from "./fault-places.ts";

const faultSchema = z.strictObject({
  kind: z.literal("accept-only"),
  ...faultWindow,
  machine: machineName,
});

type AcceptOnly = z.infer<typeof faultSchema>;

export const acceptOnly = {
  kind: "accept-only",
  summary:
    "A machine's connections are reset, and whoever connects to it again is accepted but never gets an answer. It can still connect to others. Causes: a proxy that has lost the machine, or a full accept queue.",
  specShape: amongShape,
  faultSchema,
  machinesMin: 2,
  impairsNetwork: true,
  needsConnections: true,
  draw: (_spec, { targets, draw, startMs, endMs }) => ({
    kind: "accept-only",
    startMs,
    endMs,
    machine: draw.pick("machine", targets),
  }),
  machines: (fault) => [fault.machine],
  forgets: () => [],
  start(world, fault) {
    const { machine } = fault;
    world.sockets.impose(fault, { matches: (_from, to) => to === machine, isUnanswered: true });
    world.sockets.breakAll(world.machine(machine));
  },
  stop: (world, fault) => world.sockets.lift(fault),
} satisfies FaultKind<unknown, AcceptOnly>;
