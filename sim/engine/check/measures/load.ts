/** Measures of a system under load: how much it gets done, and which work limits that. */
import type { Outcome } from "../../run/outcome.ts";
import { type Figure, ratio, value } from "./figure.ts";
import { isAnswered, workloadOperations } from "./workload-operations.ts";

/** Answered operations per second, from the first call to the end of the last operation. */
export function throughput({ record }: Outcome): Figure {
  const operations = workloadOperations(record);
  const fromUs = operations[0]?.callUs ?? 0;
  const untilUs = operations.reduce((last, { returnUs }) => Math.max(last, returnUs), fromUs);
  return ratio(operations.filter(isAnswered).length, (Math.min(untilUs, record.endUs) - fromUs) / 1_000_000);
}

/** The CPU time of the busiest machine, over the mean of all. Null without CPU costs. */
export function cpuSkew({ statistics: { cpuUs = {} } }: Outcome): Figure {
  const used = Object.values(cpuUs);
  const total = used.reduce((sum, us) => sum + us, 0);
  return value(total === 0 ? null : (Math.max(...used) * used.length) / total);
}

export function syncsPerOperation({ statistics: { disk, operations } }: Outcome): Figure {
  return ratio(disk.syncs, operations.total);
}
