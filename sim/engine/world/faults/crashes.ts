import { z } from "zod";
import { countRange, countRangeBetween } from "../quantities/quantity.ts";
import { amongShape } from "./fault-places.ts";
import {
  crashTraits,
  crashFields,
  crashOf,
  crashShape,
  keepsDiskField,
  keepsDiskOf,
  keptOrLost,
} from "./crash-fields.ts";
import { defineFault, machineFault } from "./define-fault.ts";
import { machineName } from "./fault-kind.ts";

export const crash = machineFault({
  kind: "crash",
  summary:
    "A machine crashes between two events and restarts later with empty memory. Causes: a power failure, an out-of-memory kill, a redeployed container.",
  ...crashTraits,
  specShape: { ...crashShape, ...amongShape },
  fields: crashFields,
  draw: crashOf,
  isOneCrash: true,
  start: (world, fault) => world.crash(fault.machine, fault),
});

const EVENTS_MAX = 1_000_000;

export const crashAt = machineFault({
  kind: "crash-at",
  summary:
    "A machine crashes right after its n-th event, perhaps in the middle of an operation, and restarts with empty memory when the fault ends. This finds crashes between sending and receiving, which crashes at a given time miss.",
  ...crashTraits,
  isDeferred: true,
  specShape: {
    ...crashShape,
    ...amongShape,
    afterEvents: countRangeBetween(1, EVENTS_MAX)
      .prefault("1..100")
      .describe("After how many of its events the machine dies, counted from the start of the fault."),
  },
  fields: {
    /**
     * The machine crashes right after its n-th event since the start of the fault: a message, a timer or a
     * call. If there are fewer events, it does not crash.
     */
    afterEvents: z.number().int().min(1).max(EVENTS_MAX),
    ...crashFields,
  },
  draw: (spec, { draw }) => ({
    afterEvents: draw.int("afterEvents", spec.afterEvents.min, spec.afterEvents.max),
    ...crashOf(spec),
  }),
  start(world, fault) {
    const { machine, afterEvents } = fault;
    world.machine(machine).processor.countDown(fault, afterEvents, () => world.crash(machine, fault));
  },
  stop(world, fault) {
    world.machine(fault.machine).processor.stopCounting(fault);
    world.restart(fault.machine);
  },
});

const HITS_MAX = 1000;

export const crashPoint = machineFault({
  kind: "crash-point",
  summary:
    "A machine crashes at a named point of its own code, between two steps that belong together, and restarts with empty memory when the fault ends. Cause: a power failure at the worst moment.",
  ...crashTraits,
  real: "instrumented",
  isDeferred: true,
  specShape: {
    point: z.string().min(1).max(128).optional().describe("A crash point of the system. Default: any."),
    hits: countRange
      .prefault("1..5")
      .describe("The machine crashes when it reaches the point for the n-th time."),
    disk: keptOrLost,
    ...amongShape,
  },
  fields: {
    point: z.string().min(1).max(128),
    /** The machine crashes when it reaches the code location named by `point` for the `hits`-th time. */
    hits: z.number().int().min(1).max(HITS_MAX),
    ...keepsDiskField,
  },
  draw: (spec, { crashpoints, draw }) => ({
    point: spec.point ?? (crashpoints.length === 0 ? "none" : draw.pick("point", crashpoints)),
    hits: Math.max(1, Math.min(HITS_MAX, draw.int("hits", spec.hits.min, spec.hits.max))),
    ...keepsDiskOf(spec),
  }),
  start: (world, fault) => world.hooks.arm(fault, { ...fault, keepsDisk: fault.keepsDisk === true }),
  stop(world, fault) {
    world.hooks.disarm(fault);
    world.restart(fault.machine);
  },
});

export const halfOpen = machineFault({
  kind: "half-open",
  summary:
    "A machine loses power and restarts later. Its peers keep half-open connections until they send something and are refused. Causes: a broken power supply, a virtual machine that is destroyed, a host that panics.",
  ...crashTraits,
  specShape: { disk: keptOrLost, ...amongShape },
  fields: keepsDiskField,
  machinesMin: 2,
  needsConnections: true,
  draw: keepsDiskOf,
  start: (world, fault) =>
    world.crash(fault.machine, { keepsDisk: fault.keepsDisk === true, isSilent: true }),
});

export const powerLoss = defineFault({
  kind: "power-loss",
  summary:
    "All machines stop at the same moment and restart together with their disks, without what was not synced. Causes: a data centre that loses power, a hypervisor that reboots.",
  effect: "stop",
  scope: "machine",
  destroys: "memory",
  real: true,
  specShape: {},
  fields: {
    /**
     * The machines that keep their power because they are in another location, such as those of a payment
     * provider.
     */
    spared: z.array(machineName).optional(),
  },
  // A scenario cannot name `spared`: `placed-scenario.ts` adds it.
  draw: ({ spared }: { readonly spared?: readonly string[] }) => (spared ? { spared: [...spared] } : {}),
  outages: ({ startMs, endMs }, { machines }) => machines.map((machine) => ({ machine, startMs, endMs })),
  needsJournal: () => true,
  start(world, { spared = [] }) {
    for (const machine of world.machines)
      if (!spared.includes(machine)) world.crash(machine, { keepsDisk: true });
  },
  stop(world) {
    for (const machine of world.machines) world.restart(machine);
  },
});
