import type { Outcome } from "../../run/outcome.ts";
import type { Work } from "../../run/window-meter.ts";
import { sumOf } from "../../kernel/collections.ts";
import { type Figure, ratio, value } from "./measure.ts";
import { dueUsOf, isAnswered, receivedUsOf, workloadOperations } from "./workload-operations.ts";

type Cost = "messages" | "bytes" | "syncs";

/** A plan that is no measurement has no window, so its whole run counts. */
function workOf({
  statistics: { window, network, disk, arrivals, cpuUs = {} },
}: Outcome): Omit<Work, "durationUs"> {
  return (
    window ?? {
      messages: network.sent,
      bytes: network.bytes,
      syncs: disk.syncs,
      arrivals: Object.values(arrivals),
      cpuUs: Object.values(cpuUs),
    }
  );
}

/** All work in the window, including background work and failed operations, divided by the successes. */
export function costPerSuccess(cost: Cost): (outcome: Outcome) => Figure {
  return (outcome) => {
    const { statistics, record } = outcome;
    const successes =
      statistics.window === undefined
        ? statistics.operations.ok
        : workloadOperations(record).filter(isAnswered).length;
    return ratio(workOf(outcome)[cost], successes);
  };
}

export function idleCostPerSecond(cost: Cost): (outcome: Outcome) => Figure {
  return ({ idle }) => ratio(idle?.[cost] ?? 0, (idle?.durationUs ?? 0) / 1_000_000);
}

/**
 * How unevenly messages arrive at the members: the most that arrived at one machine, over the mean. 1 when all get
 * the same; null when none got any.
 */
export function loadSkew(outcome: Outcome): Figure {
  return skewOf(workOf(outcome).arrivals);
}

/** The most records, tombstones included, that a machine held at any time; null when no machine says. */
export function recordsPeak({ record: { accounts } }: Outcome): Figure {
  const levels = accounts.flatMap(({ peaks }) =>
    peaks.filter(({ name }) => name === "records").map(({ level }) => level),
  );
  return value(levels.length === 0 ? null : Math.max(...levels));
}

/** Records, tombstones included, that a machine holds at the end. */
export function recordsHeld({ record: { machines } }: Outcome): Figure {
  const up = machines.filter(({ isUp }) => isUp);
  const count = sumOf(up, ({ replicas }) => replicas.length);
  return ratio(count, up.length);
}

/** Successes per second, from the first due time until the last operation has ended. */
export function throughput({ record }: Outcome): Figure {
  const operations = workloadOperations(record);
  const fromUs = operations.reduce((first, each) => Math.min(first, dueUsOf(each)), record.endUs);
  const untilUs = operations.reduce((last, each) => Math.max(last, receivedUsOf(each)), fromUs);
  return ratio(operations.filter(isAnswered).length, (Math.min(untilUs, record.endUs) - fromUs) / 1_000_000);
}

/** The CPU time of the busiest machine, over the mean of all. Null without CPU costs. */
export function cpuSkew(outcome: Outcome): Figure {
  return skewOf(workOf(outcome).cpuUs);
}

/** The greatest amount, over the mean. */
function skewOf(amounts: readonly number[]): Figure {
  const total = sumOf(amounts, (amount) => amount);
  return value(total === 0 ? null : (Math.max(...amounts) * amounts.length) / total);
}
