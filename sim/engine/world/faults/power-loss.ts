import { z } from "zod";
import { faultWindow, type FaultKind, machineName } from "./fault-kind.ts";

const faultSchema = z.strictObject({
  kind: z.literal("power-loss"),
  ...faultWindow,
  /** Machines that are elsewhere, such as those of a payment provider. */
  spared: z.array(machineName).optional(),
});

type PowerLoss = z.infer<typeof faultSchema>;

export const powerLoss = {
  kind: "power-loss",
  summary:
    "All machines stop at the same moment and restart together with their disks, without what was not synced. Causes: a data centre that loses power, a hypervisor that reboots.",
  specShape: {},
  faultSchema,
  machinesMin: 1,
  impairsNetwork: false,
  draw: ({ spared }, { startMs, endMs }) => ({
    kind: "power-loss",
    startMs,
    endMs,
    ...(spared && { spared: [...spared] }),
  }),
  machines: () => [],
  forgets: (_fault, { machines, durability }) => (durability === "journal" ? [] : machines),
  outages: ({ startMs, endMs }, { machines }) => machines.map((machine) => ({ machine, startMs, endMs })),
  needsJournal: () => true,
  start(world, { spared = [] }) {
    for (const machine of world.machines)
      if (!spared.includes(machine)) world.crash(machine, { keepsDisk: true });
  },
  stop(world) {
    for (const machine of world.machines) world.restart(machine);
  },
} satisfies FaultKind<{ readonly spared?: readonly string[] }, PowerLoss>;
