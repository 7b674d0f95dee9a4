import type { LinkCondition } from "../network/link-conditions.ts";
import { shareRange } from "../quantities/quantity.ts";
import { drawShare } from "./draw-amount.ts";
import { probability } from "./fault-kind.ts";
import { linkFault } from "./link-fault.ts";

/**
 * Four kinds of faults with the same fields: for a while, links lose, repeat, reorder or damage messages with
 * some probability, in addition to what the network does anyway.
 */

function shareFault<const Kind extends string>(
  kind: Kind,
  summary: string,
  effect: (share: number) => Omit<LinkCondition, "matches">,
) {
  return linkFault({
    kind,
    summary,
    specShape: { share: shareRange },
    fields: { share: probability },
    draw: (spec, { draw }) => ({ share: drawShare(draw, spec.share) }),
    start: (world, fault, matches) => world.network.impose(fault, { matches, ...effect(fault.share) }),
    stop: (world, fault) => world.network.lift(fault),
  });
}

export const loss = shareFault(
  "loss",
  "Messages vanish on every link with some probability: congestion, a bad cable, an overflowing queue.",
  (share) => ({ loss: share }),
);

export const duplicate = shareFault(
  "duplicate",
  "Messages arrive twice with some probability: a retransmission whose first copy was only late.",
  (share) => ({ duplicate: share }),
);

export const reorder = shareFault(
  "reorder",
  "Messages overtake each other with some probability: several routes, several connections, retries.",
  (share) => ({ reorder: share }),
);

export const corrupt = shareFault(
  "corrupt",
  "Messages arrive with one to three of their bits flipped, with some probability: a worn cable, memory without " +
    "parity in a switch, and a checksum that was computed again over the damage.",
  (share) => ({ corrupt: share }),
);
