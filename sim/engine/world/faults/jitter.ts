import { wholeMicros } from "../quantities/quantity-text.ts";
import { durationRange, shareRange } from "../quantities/quantity.ts";
import { drawShare } from "./draw-amount.ts";
import { millis, probability } from "./fault-kind.ts";
import { linkFault } from "./link-fault.ts";

export const jitter = linkFault({
  kind: "jitter",
  summary:
    "Some messages take longer than others on the same link, which overtake them. Causes: several routes, a queue that is full now and then, a retransmission.",
  specShape: {
    share: shareRange.prefault("5%..50%"),
    by: durationRange.prefault("20ms..500ms").describe("How much longer a message takes at most."),
  },
  fields: {
    share: probability,
    /** How much longer a message takes at most. */
    byMs: millis,
  },
  draw: (spec, { draw }) => ({
    share: drawShare(draw, spec.share),
    byMs: wholeMicros(draw.between("by", spec.by.min, spec.by.max)),
  }),
  start: (world, fault, matches) =>
    world.network.impose(fault, { matches, jitter: { share: fault.share, mostUs: fault.byMs * 1000 } }),
  stop: (world, fault) => world.network.lift(fault),
});
