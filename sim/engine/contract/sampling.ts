import { z } from "zod";
import type { Fault } from "../world/faults/index.ts";
import type { OriginSampling } from "../world/origin/full-traffic.ts";

export const REAL_KEYS_MAX = 100_000_000;
/**
 * The most requests that a sampled workload may represent. The queue of the origin (the backing database) is
 * simulated without sampling, so a run's cost grows with this number.
 */
export const REAL_REQUESTS_MAX = 20_000_000;
export const SAMPLING_FACTOR_MAX = 10_000;

/** How a plan that simulates only a sample of the keys relates to the real workload. */
export const samplingSchema = z.strictObject({
  /** Each simulated request represents this many real ones, and so does each key that is not in `hotKeys`. */
  factor: z.int().min(2).max(SAMPLING_FACTOR_MAX),
  realKeys: z.int().min(1).max(REAL_KEYS_MAX),
  /** The keys that represent fewer than `factor` real keys, each with its own number. */
  hotKeys: z.record(z.string(), z.int().min(1).max(SAMPLING_FACTOR_MAX)),
  /** For each hot key, the share of all requests that are writes to it. */
  hotWriteShares: z.record(z.string(), z.number().min(0)).optional(),
  /** When the rate of requests changes. */
  changesMs: z.array(z.number().min(0)),
});

export type Sampling = z.infer<typeof samplingSchema>;

export function originSamplingOf(plan: {
  readonly sampling?: Sampling | undefined;
  readonly faults: readonly Fault[];
}): OriginSampling | undefined {
  if (plan.sampling === undefined) return undefined;
  const { factor, changesMs } = plan.sampling;
  return {
    factor,
    changesMs: [...changesMs, ...plan.faults.flatMap(({ startMs, endMs }) => [startMs, endMs])],
  };
}

/** Formats a sampling factor as a percentage, such as "0.5%". */
export function samplingRateText(factor: number): string {
  return `${Number((100 / factor).toPrecision(3))}%`;
}
