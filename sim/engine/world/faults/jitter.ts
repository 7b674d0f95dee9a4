import { z } from "zod";
import { durationRange, shareRange } from "../quantities/quantity.ts";
import { type Range, wholeMicros } from "../quantities/quantity-text.ts";
import { drawShare } from "./draw-amount.ts";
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
  kind: z.literal("jitter"),
  ...faultWindow,
  share: z.number().min(0).max(1),
  /** How much longer a message takes at most. */
  byMs: z.number().min(0).max(2_592_000_000),
  ...linksFields,
});

type Jitter = z.infer<typeof faultSchema>;

interface JitterSpec extends LinksSpec {
  readonly share: Range;
  readonly by: Range;
}

export const jitter = {
  kind: "jitter",
  summary:
    "Some messages take longer than others on the same link, which overtake them. Causes: several routes, a queue that is full now and then, a retransmission.",
  specShape: {
    share: shareRange.prefault("5%..50%"),
    by: durationRange.prefault("20ms..500ms").describe("How much longer a message takes at most."),
    ...linksShape,
  },
  faultSchema,
  machinesMin: 2,
  impairsNetwork: true,
  checkSpec: (spec, { places }) => checkLinks(spec, places),
  draw: (spec, { draw, startMs, endMs }) => ({
    kind: "jitter",
    startMs,
    endMs,
    share: drawShare(draw, spec.share),
    byMs: wholeMicros(draw.between("by", spec.by.min, spec.by.max)),
    ...linksOf(spec),
  }),
  machines: () => [],
  forgets: () => [],
  start: (world, fault) =>
    world.network.impose(fault, {
      matches: matchesLinks(world.places, fault),
      jitter: { share: fault.share, mostUs: fault.byMs * 1000 },
    }),
  stop: (world, fault) => world.network.lift(fault),
} satisfies FaultKind<JitterSpec, Jitter>;
