import { z } from "zod";
import { amongShape } from "./fault-places.ts";
import { faultWindow, machineName, type FaultKind } from "./fault-kind.ts";

const faultSchema = z.strictObject({
  kind: z.literal("torn-write"),
  ...faultWindow,
  machine: machineName,
});

type TornWrite = z.infer<typeof faultSchema>;

export const tornWrite = {
  kind: "torn-write",
  summary:
    "A machine crashes in the middle of its next write to disk, and a part of the write stays. It restarts when the fault ends. Cause: a power failure at that moment.",
  specShape: amongShape,
  faultSchema,
  machinesMin: 1,
  impairsNetwork: false,
  draw: (_spec, { targets, draw, startMs, endMs }) => ({
    kind: "torn-write",
    startMs,
    endMs,
    machine: draw.pick("machine", targets),
  }),
  machines: (fault) => [fault.machine],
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
} satisfies FaultKind<unknown, TornWrite>;
