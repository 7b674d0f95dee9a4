import { DEFAULT_TIMING } from "../../../src/index.ts";
import { firstFaultUs } from "../../engine/run/first-fault.ts";
import { time } from "../../engine/text/time-text.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import { defineInvariant } from "../../engine/check/counterexample.ts";

/**
 * A policy may waive its guarantees after an event such as a failover, but that event must have a cause. Otherwise a policy could
 * waive them in a healthy cluster, and escape every check.
 *
 * Reports each waiver that precedes the first fault.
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

/**
 * Returns the startup period in which failovers are excused. A node misses pings while it opens its log, and one may be enough to
 * suspect it.
 */
function startingUs({ cluster, thresholds, timing }: Plan): number {
  if (cluster.durability !== "journal" || thresholds?.["suspectedAfter"] !== 1) return 0;
  return 3 * (timing?.["healthMs"] ?? DEFAULT_TIMING.healthMs) * 1000;
}
