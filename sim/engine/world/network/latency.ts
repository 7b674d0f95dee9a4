import { z } from "zod";
import { delayMs, simpleLatencySchemas, simpleQuantile } from "./latency-distribution.ts";
import { mixtureQuantile } from "./latency-mixture.ts";
import { countWhile } from "../../kernel/collections.ts";

/**
 * How long a message takes one way. Each model is an increasing function of one quantile, so quantile 0
 * always gives the shortest delay of the model.
 */

export const MIXTURE_PARTS_MAX = 8;
export const TABLE_POINTS_MAX = 1000;

const weight = z.number().positive().max(1_000_000);

const [constant, uniform, exponential, lognormal, pareto] = simpleLatencySchemas;

const mixturePart = z.discriminatedUnion("kind", [
  constant.extend({ weight }),
  uniform.extend({ weight }),
  exponential.extend({ weight }),
  lognormal.extend({ weight }),
  pareto.extend({ weight }),
]);

export const latencySchema = z.discriminatedUnion("kind", [
  ...simpleLatencySchemas,
  z.strictObject({
    kind: z.literal("mixture"),
    /** Each message takes one of the parts, with a probability in proportion to its weight. */
    parts: z.array(mixturePart).min(1).max(MIXTURE_PARTS_MAX),
  }),
  z.strictObject({
    kind: z.literal("empirical"),
    /** Quantiles and their delays. Delays between two points are interpolated linearly. */
    points: z
      .array(z.tuple([z.number().min(0).max(1), delayMs]))
      .min(2)
      .max(TABLE_POINTS_MAX),
  }),
]);

export type LatencyModel = z.infer<typeof latencySchema>;
export type MixturePart = z.infer<typeof mixturePart>;

/** Returns milliseconds for a quantile in [0, 1). */
export type LatencySampler = (quantile: number) => number;

export function latencySampler(model: LatencyModel): LatencySampler {
  if (model.kind === "empirical") return tableQuantile(model.points);
  if (model.kind !== "mixture") return simpleQuantile(model);
  return mixtureQuantile(model.parts.map((part) => ({ weight: part.weight, model: part })));
}

type Point = readonly [quantile: number, ms: number];

/**
 * A distribution that is given by measured points, with linear interpolation.
 *
 * @param points quantiles with their delays in milliseconds; quantiles rise from 0 to 1, delays never fall
 * @returns milliseconds for a quantile in [0, 1)
 */
function tableQuantile(points: readonly Point[]): LatencySampler {
  return (quantile) => {
    const next = countWhile(points, ([each]) => each <= quantile);
    const high = Math.min(Math.max(1, next), points.length - 1);
    const [from, fromMs] = points[high - 1] as Point;
    const [to, toMs] = points[high] as Point;
    const share = (quantile - from) / (to - from);
    // Clamp the result, because floating-point rounding could make it exceed `toMs`.
    return Math.min(toMs, fromMs + share * (toMs - fromMs));
  };
}
