import { z } from "zod";
import { bandwidthRange, BYTES_MAX } from "../quantities/byte-quantity.ts";
import type { Range } from "../quantities/quantity-text.ts";
import { drawRest } from "./draw-amount.ts";
import { faultWindow, machineName, type FaultKind } from "./fault-kind.ts";
import { amongShape } from "./fault-places.ts";

const faultSchema = z.strictObject({
  kind: z.literal("slow-reader"),
  ...faultWindow,
  machine: machineName,
  /** How fast the machine reads from each connection. */
  bytesPerSecond: z.number().min(1).max(BYTES_MAX),
});

type SlowReader = z.infer<typeof faultSchema>;

interface SlowReaderSpec {
  readonly bandwidth: Range;
}

export const slowReader = {
  kind: "slow-reader",
  summary:
    "A machine reads its sockets so slowly that senders get backpressure or time out. Causes: a program that is busy with other work, a slow line, a slow disk.",
  specShape: {
    bandwidth: bandwidthRange
      .prefault("1KB/s..20KB/s")
      .describe("How much it reads from each of its connections."),
    ...amongShape,
  },
  faultSchema,
  machinesMin: 2,
  impairsNetwork: true,
  needsConnections: true,
  draw: (spec, { targets, draw, startMs, endMs }) => ({
    kind: "slow-reader",
    startMs,
    endMs,
    machine: draw.pick("machine", targets),
    bytesPerSecond: drawRest(draw, "bandwidth", spec.bandwidth),
  }),
  machines: (fault) => [fault.machine],
  forgets: () => [],
  start(world, fault) {
    const { machine, bytesPerSecond: readBytesPerSecond } = fault;
    world.sockets.impose(fault, { matches: (_from, to) => to === machine, readBytesPerSecond });
  },
  stop: (world, fault) => world.sockets.lift(fault),
} satisfies FaultKind<SlowReaderSpec, SlowReader>;
