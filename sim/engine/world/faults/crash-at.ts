import { z } from "zod";
import { amongShape } from "./fault-places.ts";
import { countRangeBetween } from "../quantities/quantity.ts";
import type { Range } from "../quantities/quantity-text.ts";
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

const EVENTS_MAX = 1_000_000;

const faultSchema = z.strictObject({
  kind: z.literal("crash-at"),
  ...faultWindow,
  machine: machineName,
  /**
   * The machine crashes right after its n-th event since the start of the fault: a message, a timer or a
   * call. If there are fewer events, it does not crash.
   */
  afterEvents: z.number().int().min(1).max(EVENTS_MAX),
  ...keepsDiskField,
  ...keepsKernelField,
});

type CrashAt = z.infer<typeof faultSchema>;

interface CrashAtSpec extends DiskSpec, StopsSpec {
  readonly afterEvents: Range;
}

export const crashAt = {
  kind: "crash-at",
  summary:
    "A machine crashes right after its n-th event, perhaps in the middle of an operation, and restarts with empty memory when the fault ends. This finds crashes between sending and receiving, which crashes at a given time miss.",
  specShape: {
    disk: keptOrLost,
    ...stopsShape,
    ...amongShape,
    afterEvents: countRangeBetween(1, EVENTS_MAX)
      .prefault("1..100")
      .describe("After how many of its events the machine dies, counted from the start of the fault."),
  },
  faultSchema,
  machinesMin: 1,
  impairsNetwork: false,
  draw: (spec, { targets, draw, startMs, endMs }) => ({
    kind: "crash-at",
    startMs,
    endMs,
    machine: draw.pick("machine", targets),
    afterEvents: draw.int("afterEvents", spec.afterEvents.min, spec.afterEvents.max),
    ...keepsDiskOf(spec),
    ...keepsKernelOf(spec),
  }),
  machines: (fault) => [fault.machine],
  forgets: (fault, cluster) => (isForgetting(fault, cluster) ? [fault.machine] : []),
  outages: ({ machine, startMs, endMs }) => [{ machine, startMs, endMs }],
  needsJournal: wantsDisk,
  start(world, fault) {
    const { machine, afterEvents } = fault;
    world.machine(machine).processor.countDown(fault, afterEvents, () => world.crash(machine, fault));
  },
  stop(world, fault) {
    world.machine(fault.machine).processor.stopCounting(fault);
    world.restart(fault.machine);
  },
} satisfies FaultKind<CrashAtSpec, CrashAt>;
