import { shareRange } from "../quantities/quantity.ts";
import { drawShare } from "./draw-amount.ts";
import { probability } from "./fault-kind.ts";
import { linkFault } from "./link-fault.ts";

export const reset = linkFault({
  kind: "reset",
  summary:
    "Connections break with some probability while something is sent, often in the middle of it. Causes: a proxy that restarts, a firewall that loses its state, a load balancer that closes old connections.",
  specShape: { share: shareRange.prefault("1%..20%") },
  fields: {
    /** Probability that a piece of sent data breaks its connection, after any of its bytes. */
    share: probability,
  },
  needsConnections: true,
  draw: (spec, { draw }) => ({ share: drawShare(draw, spec.share) }),
  start: (world, fault, matches) => world.sockets.impose(fault, { matches, breaks: fault.share }),
  stop: (world, fault) => world.sockets.lift(fault),
});
