import { z } from "zod";
import { durationRange } from "../quantities/quantity.ts";
import { type Range, wholeMicros } from "../quantities/quantity-text.ts";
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
  kind: z.literal("idle-timeout"),
  ...faultWindow,
  /** A connection on which nothing was sent for longer than this is forgotten. */
  afterMs: z.number().min(0.001).max(2_592_000_000),
  ...linksFields,
});

type IdleTimeout = z.infer<typeof faultSchema>;

interface IdleTimeoutSpec extends LinksSpec {
  readonly after: Range;
}

export const idleTimeout = {
  kind: "idle-timeout",
  summary:
    "Connections on which nothing was sent for a while are forgotten without notice, and everything that is sent on them afterwards is lost. Causes: a load balancer, a firewall or a NAT gateway with an idle timeout.",
  specShape: {
    after: durationRange.prefault("200ms..2s").describe("How long a connection may be idle."),
    ...linksShape,
  },
  faultSchema,
  machinesMin: 2,
  impairsNetwork: true,
  needsConnections: true,
  checkSpec(spec, { places }) {
    if (spec.after.min === 0) return [{ field: "after", message: "expected more than 0ms" }];
    return checkLinks(spec, places);
  },
  // Weak faults leave connections more time.
  draw: (spec, { draw, startMs, endMs }) => ({
    kind: "idle-timeout",
    startMs,
    endMs,
    afterMs: wholeMicros(spec.after.max - draw.between("after", 0, 1) * (spec.after.max - spec.after.min)),
    ...linksOf(spec),
  }),
  machines: () => [],
  forgets: () => [],
  start: (world, fault) =>
    world.sockets.impose(fault, {
      matches: matchesLinks(world.places, fault),
      idleUsMax: Math.round(fault.afterMs * 1000),
    }),
  stop: (world, fault) => world.sockets.lift(fault),
} satisfies FaultKind<IdleTimeoutSpec, IdleTimeout>;
