import { z } from "zod";
import { shareRange } from "../quantities/quantity.ts";
import type { Range } from "../quantities/quantity-text.ts";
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
  kind: z.literal("reset"),
  ...faultWindow,
  /** Probability that a piece of sent data breaks its connection, after any of its bytes. */
  share: z.number().min(0).max(1),
  ...linksFields,
});

type Reset = z.infer<typeof faultSchema>;

interface ResetSpec extends LinksSpec {
  readonly share: Range;
}

export const reset = {
  kind: "reset",
  summary:
    "Connections break with some probability while something is sent, often in the middle of it. Causes: a proxy that restarts, a firewall that loses its state, a load balancer that closes old connections.",
  specShape: { share: shareRange.prefault("1%..20%"), ...linksShape },
  faultSchema,
  machinesMin: 2,
  impairsNetwork: true,
  needsConnections: true,
  checkSpec: (spec, { places }) => checkLinks(spec, places),
  draw: (spec, { draw, startMs, endMs }) => ({
    kind: "reset",
    startMs,
    endMs,
    share: drawShare(draw, spec.share),
    ...linksOf(spec),
  }),
  machines: () => [],
  forgets: () => [],
  start: (world, fault) =>
    world.sockets.impose(fault, { matches: matchesLinks(world.places, fault), breaks: fault.share }),
  stop: (world, fault) => world.sockets.lift(fault),
} satisfies FaultKind<ResetSpec, Reset>;
