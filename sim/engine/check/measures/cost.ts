import type { Outcome } from "../../run/outcome.ts";
import { sumOf } from "../../kernel/collections.ts";
import { type Figure, ratio, value } from "./measure.ts";
import { isAnswered, workloadOperations } from "./workload-operations.ts";

/** Messages sent for each operation: all of the run, background work and repetitions included. */
export function messagesPerOperation({ statistics: { network, operations } }: Outcome): Figure {
  return ratio(network.sent, operations.total);
}

/** Bytes sent for each operation, as above. */
export function bytesPerOperation({ statistics: { network, operations } }: Outcome): Figure {
  return ratio(network.bytes, operations.total);
}

/**
 * How unevenly messages arrive at the members: the most that arrived at one machine, over the mean. 1 when all get
 * the same; null when none got any.
 */
export function loadSkew({ statistics: { arrivals } }: Outcome): Figure {
  return skewOf(Object.values(arrivals));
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

/**
 * Measures of a system under load: how much it gets done, and which work limits that.
 * Answered operations per second, from the first call to the end of the last operation.
 */
export function throughput({ record }: Outcome): Figure {
  const operations = workloadOperations(record);
  const fromUs = operations[0]?.callUs ?? 0;
  const untilUs = operations.reduce((last, { returnUs }) => Math.max(last, returnUs), fromUs);
  return ratio(operations.filter(isAnswered).length, (Math.min(untilUs, record.endUs) - fromUs) / 1_000_000);
}

/** The CPU time of the busiest machine, over the mean of all. Null without CPU costs. */
export function cpuSkew({ statistics: { cpuUs = {} } }: Outcome): Figure {
  return skewOf(Object.values(cpuUs));
}

export function syncsPerOperation({ statistics: { disk, operations } }: Outcome): Figure {
  return ratio(disk.syncs, operations.total);
}

/** The greatest amount, over the mean. */
function skewOf(amounts: readonly number[]): Figure {
  const total = sumOf(amounts, (amount) => amount);
  return value(total === 0 ? null : (Math.max(...amounts) * amounts.length) / total);
}
