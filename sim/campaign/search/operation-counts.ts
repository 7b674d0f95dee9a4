import { z } from "zod";

const count = z.int().min(0);

/** The optional counts are left out if they are zero. */
export const operationCountsSchema = z.strictObject({
  total: count,
  ok: count,
  fail: count,
  indeterminate: count,
  unasked: count.optional().describe("Planned operations that were not issued before the runs ended."),
  progressRuns: count.optional().describe("Runs in which some operation had to succeed after the faults."),
  keptFaultRuns: count
    .optional()
    .describe("Runs in which operations had to succeed during a fault outside the quorum."),
  sampledKeys: count
    .optional()
    .describe("Keys that were checked, added up over the runs that checked only a sample."),
  uncheckedKeys: count.optional().describe("Keys that were not checked, in runs that checked only a sample."),
  samplingFactors: count
    .optional()
    .describe(
      "With workload.sample: the real requests that each simulated one stands for, added up over the runs.",
    ),
  longRuns: count
    .optional()
    .describe("The number of long measurement runs, which had only the basic monitors."),
  quietRuns: count.optional().describe("Runs in which no client sent a request before the final reads."),
  faultyNetworkRuns: count
    .optional()
    .describe("Runs on a network with standing faults, such as message loss."),
});

export type OperationCounts = Readonly<z.infer<typeof operationCountsSchema>>;

const NAMES = operationCountsSchema.keyof().options;

export function addOperations(a: OperationCounts, b: OperationCounts): OperationCounts {
  const sums = NAMES.map((name) => [name, (a[name] ?? 0) + (b[name] ?? 0)] as const);
  return {
    total: 0,
    ok: 0,
    fail: 0,
    indeterminate: 0,
    ...Object.fromEntries(sums.filter(([, sum]) => sum > 0)),
  };
}
