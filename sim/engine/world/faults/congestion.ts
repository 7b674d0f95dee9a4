import { z } from "zod";
import { bandwidthRange, BYTES_MAX, sizeRange } from "../quantities/byte-quantity.ts";
import type { Range } from "../quantities/quantity-text.ts";
import { drawRest } from "./draw-amount.ts";
import { faultWindow, type FaultKind } from "./fault-kind.ts";
import {
  checkLinks,
  linksFields,
  linksOf,
  linksShape,
  type LinksSpec,
  matchesLinks,
} from "./fault-places.ts";

const faultSchema = z.strictObject({
  kind: z.literal("congestion"),
  ...faultWindow,
  /** The remaining bandwidth of each link, in one direction. */
  bytesPerSecond: z.number().min(1).max(BYTES_MAX),
  /** How many bytes may wait. Default: the queue of the network. */
  queueBytes: z.number().min(0).max(BYTES_MAX).optional(),
  ...linksFields,
});

type Congestion = z.infer<typeof faultSchema>;

interface CongestionSpec extends LinksSpec {
  readonly bandwidth: Range;
  readonly queue?: Range | undefined;
}

export const congestion = {
  kind: "congestion",
  summary:
    "Little bandwidth is left. Messages wait in a queue, and are dropped when it is full. Causes: a backup during the day, a neighbour's traffic, a link that fell back to its slowest speed.",
  specShape: {
    bandwidth: bandwidthRange.prefault("1KB/s..10KB/s").describe("What is left of each link, one direction."),
    queue: sizeRange.optional().describe("How much may wait in front of each link. Default: the link's own."),
    ...linksShape,
  },
  faultSchema,
  machinesMin: 2,
  impairsNetwork: true,
  checkSpec: (spec, { places }) => checkLinks(spec, places),
  draw: (spec, { draw, startMs, endMs }) => ({
    kind: "congestion",
    startMs,
    endMs,
    bytesPerSecond: drawRest(draw, "bandwidth", spec.bandwidth),
    ...(spec.queue !== undefined && { queueBytes: drawRest(draw, "queue", spec.queue) }),
    ...linksOf(spec),
  }),
  machines: () => [],
  forgets: () => [],
  start: (world, fault) =>
    world.network.impose(fault, {
      matches: matchesLinks(world.places, fault),
      bytesPerSecond: fault.bytesPerSecond,
      queueBytes: fault.queueBytes,
    }),
  stop: (world, fault) => world.network.lift(fault),
} satisfies FaultKind<CongestionSpec, Congestion>;
