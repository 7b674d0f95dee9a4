/** Detects a queue that keeps growing, wherever it is, by its effect on the latency. */
import {
  dueUsOf,
  isAnswered,
  receivedUsOf,
  workloadOperations,
} from "../../engine/check/measures/workload-operations.ts";
import type { RunRecord } from "../../engine/contract/invariant.ts";
import { sumOf } from "../../engine/kernel/collections.ts";

/** Each rise must be large enough to matter, and too large to be chance. */
const RISE_MIN = { share: 0.05, standardErrors: 3 };

/**
 * Whether the mean latency rises from each third of the requests to the next. The arrivals should be even,
 * because random ones also build long queues below the capacity.
 */
export function hasGrowingBacklog(record: RunRecord): boolean {
  const latenciesUs = workloadOperations(record)
    .filter(isAnswered)
    .sort((a, b) => dueUsOf(a) - dueUsOf(b))
    .map((each) => receivedUsOf(each) - dueUsOf(each));
  const size = Math.floor(latenciesUs.length / 3);
  if (size < 2) return false;
  function third(index: number): { mean: number; squaredError: number } {
    const own = latenciesUs.slice(index * size, (index + 1) * size);
    const mean = sumOf(own, Number) / size;
    return { mean, squaredError: sumOf(own, (us) => (us - mean) * (us - mean)) / (size - 1) / size };
  }
  return [0, 1].every((index) => {
    const [before, after] = [third(index), third(index + 1)];
    const noise = RISE_MIN.standardErrors * Math.sqrt(before.squaredError + after.squaredError);
    return after.mean - before.mean > Math.max(noise, RISE_MIN.share * before.mean);
  });
}
