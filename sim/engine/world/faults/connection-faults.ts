import { z } from "zod";
import { durationRange, shareRange } from "../quantities/quantity.ts";
import { wholeMicros } from "../quantities/quantity-text.ts";
import { bandwidthRange, BYTES_MAX } from "../quantities/byte-quantity.ts";
import { amongShape } from "./fault-places.ts";
import { linkFault, machineFault } from "./define-fault.ts";
import { drawRest, drawShare } from "./draw-amount.ts";
import { positiveMillis, probability } from "./fault-kind.ts";

export const acceptOnly = machineFault({
  kind: "accept-only",
  summary:
    "A machine's connections are reset, and whoever connects to it again is accepted but never gets an answer. It can still connect to others. Causes: a proxy that has lost the machine, or a full accept queue.",
  effect: "cut",
  scope: "connections",
  destroys: "nothing",
  real: true,
  specShape: amongShape,
  start(world, fault) {
    const { machine } = fault;
    world.sockets.impose(fault, { matches: (_from, to) => to === machine, isUnanswered: true });
    world.sockets.breakAll(world.machine(machine));
  },
});

export const reset = linkFault({
  kind: "reset",
  summary:
    "Connections break with some probability while something is sent, often in the middle of it. Causes: a proxy that restarts, a firewall that loses its state, a load balancer that closes old connections.",
  effect: "drop",
  scope: "connections",
  real: true,
  specShape: { share: shareRange.prefault("1%..20%") },
  fields: {
    /**
     * The probability that sending a piece of data breaks the connection. The break may come after any byte
     * of that piece.
     */
    share: probability,
  },
  draw: (spec, { draw }) => ({ share: drawShare(draw, spec.share) }),
  start: (world, fault, matches) => world.sockets.impose(fault, { matches, breaks: fault.share }),
});

export const idleTimeout = linkFault({
  kind: "idle-timeout",
  summary:
    "Connections on which nothing was sent for a while are forgotten without notice, and everything that is sent on them afterwards is lost. Causes: a load balancer, a firewall or a NAT gateway with an idle timeout.",
  effect: "drop",
  scope: "connections",
  real: true,
  specShape: {
    after: durationRange.prefault("200ms..2s").describe("How long a connection may be idle."),
  },
  fields: {
    /** A connection that is idle for longer than this is silently dropped. */
    afterMs: positiveMillis,
  },
  checkSpec: ({ after }) => (after.min === 0 ? [{ field: "after", message: "expected more than 0ms" }] : []),
  // Subtract the random share from the maximum, so that a smaller random number gives a milder fault, which
  // here means a longer idle time.
  draw: (spec, { draw }) => ({
    afterMs: wholeMicros(spec.after.max - draw.between("after", 0, 1) * (spec.after.max - spec.after.min)),
  }),
  start: (world, fault, matches) =>
    world.sockets.impose(fault, { matches, idleUsMax: Math.round(fault.afterMs * 1000) }),
});

export const slowReader = machineFault({
  kind: "slow-reader",
  summary:
    "A machine reads its sockets so slowly that senders get backpressure or time out. Causes: a program that is busy with other work, a slow line, a slow disk.",
  effect: "slow",
  scope: "connections",
  destroys: "nothing",
  real: true,
  specShape: {
    bandwidth: bandwidthRange
      .prefault("1KB/s..20KB/s")
      .describe("The rate at which the machine reads from each connection."),
    ...amongShape,
  },
  fields: {
    /** How fast the machine reads from each connection. */
    bytesPerSecond: z.number().min(1).max(BYTES_MAX),
  },
  draw: (spec, { draw }) => ({ bytesPerSecond: drawRest(draw, "bandwidth", spec.bandwidth) }),
  start(world, fault) {
    const { machine, bytesPerSecond: readBytesPerSecond } = fault;
    world.sockets.impose(fault, { matches: (_from, to) => to === machine, readBytesPerSecond });
  },
});
