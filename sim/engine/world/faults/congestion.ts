import { z } from "zod";
import { bandwidthRange, BYTES_MAX, sizeRange } from "../quantities/byte-quantity.ts";
import { drawRest } from "./draw-amount.ts";
import { linkFault } from "./link-fault.ts";

export const congestion = linkFault({
  kind: "congestion",
  summary:
    "Little bandwidth is left. Messages wait in a queue, and are dropped when it is full. Causes: a backup during the day, a neighbour's traffic, a link that fell back to its slowest speed.",
  specShape: {
    bandwidth: bandwidthRange.prefault("1KB/s..10KB/s").describe("What is left of each link, one direction."),
    queue: sizeRange.optional().describe("How much may wait in front of each link. Default: the link's own."),
  },
  fields: {
    /** The remaining bandwidth of each link, in one direction. */
    bytesPerSecond: z.number().min(1).max(BYTES_MAX),
    /** How many bytes may wait. Default: the queue of the network. */
    queueBytes: z.number().min(0).max(BYTES_MAX).optional(),
  },
  draw: (spec, { draw }) => ({
    bytesPerSecond: drawRest(draw, "bandwidth", spec.bandwidth),
    ...(spec.queue !== undefined && { queueBytes: drawRest(draw, "queue", spec.queue) }),
  }),
  start: (world, fault, matches) =>
    world.network.impose(fault, {
      matches,
      bytesPerSecond: fault.bytesPerSecond,
      queueBytes: fault.queueBytes,
    }),
  stop: (world, fault) => world.network.lift(fault),
});
