import { DEFAULT_TIMING } from "../../../src/index.ts";
import { firstFaultUs } from "../../engine/run/first-fault.ts";
import { time } from "../../engine/text/time-text.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import { defineInvariant } from "../../engine/check/counterexample.ts";

/**
 * A policy may make promises until something happens to it, such as a failover. That must have a cause: a policy that
 * gives up its promises while all machines and the network are well would be excused from everything.
 *
 * One violation for each excuse that came before any fault.
 */
export const excuses = defineInvariant({
  name: "excuses",
  summary: "A policy waives a guarantee only after a fault.",
  isUnconditional: true,
  isPrefixClosed: true,
  looksInside: true,
  check({ excuses: given = [], plan }) {
    if (given.length === 0) return [];
    const firstUs = firstFaultUs(plan);
    return given
      .filter(({ atUs }) => atUs < firstUs && atUs >= startingUs(plan))
      .map(({ probe, atUs }) => ({
        summary: `${plan.policy} gave up promises at ${time(atUs)} ("${probe}"), and nothing had gone wrong before`,
        notes: [
          "The policy reported an event that waives its guarantees, although no fault had been injected yet.",
        ],
      }));
  },
});

/** A node hears nothing while it opens its journal. Where one lost ping is enough, others suspect it until it has answered some. */
function startingUs({ cluster, thresholds, timing }: Plan): number {
  if (cluster.durability !== "journal" || thresholds?.["suspectedAfter"] !== 1) return 0;
  return 3 * (timing?.["healthMs"] ?? DEFAULT_TIMING.healthMs) * 1000;
}
