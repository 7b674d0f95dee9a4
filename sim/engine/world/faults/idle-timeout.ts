import { wholeMicros } from "../quantities/quantity-text.ts";
import { durationRange } from "../quantities/quantity.ts";
import { positiveMillis } from "./fault-kind.ts";
import { linkFault } from "./link-fault.ts";

export const idleTimeout = linkFault({
  kind: "idle-timeout",
  summary:
    "Connections on which nothing was sent for a while are forgotten without notice, and everything that is sent on them afterwards is lost. Causes: a load balancer, a firewall or a NAT gateway with an idle timeout.",
  specShape: {
    after: durationRange.prefault("200ms..2s").describe("How long a connection may be idle."),
  },
  fields: {
    /** A connection on which nothing was sent for longer than this is forgotten. */
    afterMs: positiveMillis,
  },
  needsConnections: true,
  checkSpec: ({ after }) => (after.min === 0 ? [{ field: "after", message: "expected more than 0ms" }] : []),
  // Weak faults leave connections more time.
  draw: (spec, { draw }) => ({
    afterMs: wholeMicros(spec.after.max - draw.between("after", 0, 1) * (spec.after.max - spec.after.min)),
  }),
  start: (world, fault, matches) =>
    world.sockets.impose(fault, { matches, idleUsMax: Math.round(fault.afterMs * 1000) }),
  stop: (world, fault) => world.sockets.lift(fault),
});
