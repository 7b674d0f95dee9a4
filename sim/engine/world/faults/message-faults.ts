import { z } from "zod";
import { durationRange, factorRange, shareRange } from "../quantities/quantity.ts";
import { wholeMicros } from "../quantities/quantity-text.ts";
import { bandwidthRange, BYTES_MAX, sizeRange } from "../quantities/byte-quantity.ts";
import { drawFactor, drawRest, drawShare } from "./draw-amount.ts";
import { delayFactor, machineName, millis, probability, type FaultTraits } from "./fault-kind.ts";
import { defineFault, linkFault, machineFault } from "./define-fault.ts";
import { amongShape, checkLinks, linksShape, matchesLinks } from "./fault-places.ts";

/**
 * Defines a fault that makes links lose, duplicate, reorder or corrupt messages with some probability, on top
 * of the network's own.
 */

function shareFault<const Kind extends "loss" | "duplicate" | "reorder" | "corrupt">(
  kind: Kind,
  summary: string,
  traits: Pick<FaultTraits, "effect" | "real">,
) {
  return linkFault({
    kind,
    summary,
    ...traits,
    scope: "network",
    specShape: { share: shareRange },
    fields: { share: probability },
    draw: (spec, { draw }) => ({ share: drawShare(draw, spec.share) }),
    start: (world, fault, matches) => world.network.impose(fault, { matches, [kind]: fault.share }),
  });
}

export const loss = shareFault(
  "loss",
  "Messages vanish on every link with some probability: congestion, a bad cable, an overflowing queue.",
  { effect: "drop", real: true },
);

export const duplicate = shareFault(
  "duplicate",
  "Messages arrive twice with some probability: a retransmission whose first copy was only late.",
  { effect: "none", real: false },
);

export const reorder = shareFault(
  "reorder",
  "Messages overtake each other with some probability: several routes, several connections, retries.",
  { effect: "none", real: false },
);

export const corrupt = shareFault(
  "corrupt",
  "Messages arrive with one to three of their bits flipped, with some probability: a worn cable, memory without " +
    "parity in a switch, and a checksum that was computed again over the damage.",
  { effect: "drop", real: true },
);

export const jitter = linkFault({
  kind: "jitter",
  summary:
    "Some messages take longer than others on the same link, which overtake them. Causes: several routes, a queue that is full now and then, a retransmission.",
  effect: "slow",
  scope: "network",
  real: true,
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
});

export const congestion = linkFault({
  kind: "congestion",
  summary:
    "Little bandwidth is left. Messages wait in a queue, and are dropped when it is full. Causes: a backup during the day, a neighbour's traffic, a link that fell back to its slowest speed.",
  effect: "slow",
  scope: "network",
  real: true,
  specShape: {
    bandwidth: bandwidthRange
      .prefault("1KB/s..10KB/s")
      .describe("The remaining bandwidth of each link, per direction."),
    queue: sizeRange.optional().describe("The queue capacity of each link. Default: the link's own."),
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
});

export const slow = machineFault({
  kind: "slow",
  summary:
    "A machine answers, but many times later than the others. Causes: a failing disk, a noisy neighbour, a saturated network card (a gray failure).",
  effect: "slow",
  scope: "network",
  destroys: "nothing",
  real: true,
  specShape: { factor: factorRange.prefault("10..50"), ...amongShape },
  fields: {
    /** Every message to or from the machine takes this many times as long. */
    factor: delayFactor,
  },
  machinesMin: 1,
  draw: (spec, { draw }) => ({
    factor: drawFactor(draw, spec.factor),
  }),
  start: (world, fault) =>
    world.network.impose(fault, {
      matches: (from, to) => from === fault.machine || to === fault.machine,
      delayFactor: fault.factor,
    }),
});

export const slowLink = defineFault({
  kind: "slow-link",
  summary:
    "Messages from one machine to another take many times as long, in that direction only. Causes: a cable that needs retransmissions, a congested route, a proxy that swaps (a gray failure).",
  effect: "slow",
  scope: "network",
  destroys: "nothing",
  real: true,
  specShape: { factor: factorRange.prefault("10..1000"), ...linksShape },
  fields: {
    from: machineName,
    to: machineName,
    /** Every message on the link takes this many times as long. */
    factor: delayFactor,
    /** A fixed latency that is added after `factor` is applied. */
    addedMs: millis.optional(),
  },
  checkSpec: (spec, { places }) => checkLinks(spec, places),
  draw(spec, { machines, places, draw }) {
    const { from, to } = firstLink(draw.shuffle("link", machines), matchesLinks(places, spec));
    return { from, to, factor: drawFactor(draw, spec.factor) };
  },
  machines: (fault) => [fault.from, fault.to],
  start: (world, fault) =>
    world.network.impose(fault, {
      matches: (from, to) => from === fault.from && to === fault.to,
      addedUs: Math.round((fault.addedMs ?? 0) * 1000),
      delayFactor: fault.factor,
    }),
});

function firstLink(machines: readonly string[], matches: (from: string, to: string) => boolean) {
  for (const from of machines) {
    const to = machines.find((machine) => machine !== from && matches(from, machine));
    if (to !== undefined) return { from, to };
  }
  throw new RangeError("this matches no link of the cluster");
}
