import { z } from "zod";
import { bandwidthRange, BYTES_MAX } from "../quantities/byte-quantity.ts";
import { drawRest } from "./draw-amount.ts";
import { amongShape } from "./fault-places.ts";
import { machineFault } from "./machine-fault.ts";

export const slowReader = machineFault({
  kind: "slow-reader",
  summary:
    "A machine reads its sockets so slowly that senders get backpressure or time out. Causes: a program that is busy with other work, a slow line, a slow disk.",
  specShape: {
    bandwidth: bandwidthRange
      .prefault("1KB/s..20KB/s")
      .describe("How much it reads from each of its connections."),
    ...amongShape,
  },
  fields: {
    /** How fast the machine reads from each connection. */
    bytesPerSecond: z.number().min(1).max(BYTES_MAX),
  },
  machinesMin: 2,
  impairsNetwork: true,
  needsConnections: true,
  draw: (spec, { draw }) => ({ bytesPerSecond: drawRest(draw, "bandwidth", spec.bandwidth) }),
  start(world, fault) {
    const { machine, bytesPerSecond: readBytesPerSecond } = fault;
    world.sockets.impose(fault, { matches: (_from, to) => to === machine, readBytesPerSecond });
  },
  stop: (world, fault) => world.sockets.lift(fault),
});
