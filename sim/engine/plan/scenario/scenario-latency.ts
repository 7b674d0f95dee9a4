import { z } from "zod";
import {
  type LatencyModel,
  MIXTURE_PARTS_MAX,
  type MixturePart,
  TABLE_POINTS_MAX,
} from "../../world/network/latency.ts";
import {
  PARETO_SHAPE_MAX,
  PARETO_SHAPE_MIN,
  type SimpleLatency,
} from "../../world/network/latency-distribution.ts";
import { duration, exactDuration, share } from "../../world/quantities/quantity.ts";
import { nonEmptyList } from "./bounded-values.ts";

const minimum = exactDuration.prefault("0ms");
const shape = z
  .number()
  .min(PARETO_SHAPE_MIN)
  .max(PARETO_SHAPE_MAX)
  .describe("How thin the tail is: the share of delays beyond x falls as x to this power.");

const constant = z.strictObject({ kind: z.literal("constant"), delay: duration });
const uniform = z.strictObject({ kind: z.literal("uniform"), min: duration, max: duration });
const exponential = z.strictObject({
  kind: z.literal("exponential"),
  min: minimum,
  mean: exactDuration.describe("The mean of the whole delay, including the minimum."),
});
const lognormal = z.strictObject({
  kind: z.literal("lognormal"),
  median: exactDuration,
  p99: exactDuration,
});
const pareto = z.strictObject({ kind: z.literal("pareto"), min: exactDuration, shape });

type SimpleInput = z.output<
  typeof constant | typeof uniform | typeof exponential | typeof lognormal | typeof pareto
>;

const WEIGHT_MAX = 1_000_000;

const weight = z
  .union(
    [
      z.number().positive().max(WEIGHT_MAX),
      z.string().regex(/^(?=[\d.]*[1-9])0*(1000000(\.0+)?|\d{1,6}(\.\d+)?)\s*%$/),
    ],
    {
      error: `expected a weight above 0 and at most ${WEIGHT_MAX}, in proportion to the others, such as 3 or 91.22%`,
    },
  )
  .describe("How often this distribution is chosen, in proportion to the other weights.")
  .transform((input) => (typeof input === "number" ? input : Number(input.replace("%", ""))));

const part = z.discriminatedUnion("kind", [
  constant.extend({ weight }),
  uniform.extend({ weight }),
  exponential.extend({ weight }),
  lognormal.extend({ weight }),
  pareto.extend({ weight }),
]);

const mixture = z.strictObject({
  kind: z.literal("mixture"),
  parts: nonEmptyList(part, MIXTURE_PARTS_MAX).describe(
    "A mixture of distributions. Each message uses one of them.",
  ),
});

const empirical = z.strictObject({
  kind: z.literal("empirical"),
  points: z
    .array(z.tuple([share, exactDuration]))
    .min(2)
    .max(TABLE_POINTS_MAX)
    .describe("Measured latencies: percentiles with their delays, from 0% to 100%."),
});

export const scenarioLatency = z
  .discriminatedUnion("kind", [constant, uniform, exponential, lognormal, pareto, mixture, empirical])
  .describe("How long a message takes, one way.")
  .transform((input): LatencyModel => {
    if (input.kind === "mixture") {
      return {
        kind: "mixture",
        parts: input.parts.map((each): MixturePart => ({ weight: each.weight, ...simpleModel(each) })),
      };
    }
    return input.kind === "empirical" ? { kind: "empirical", points: input.points } : simpleModel(input);
  });

function simpleModel(input: SimpleInput): SimpleLatency {
  switch (input.kind) {
    case "constant":
      return { kind: "constant", ms: input.delay };
    case "uniform":
      return { kind: "uniform", minMs: input.min, maxMs: input.max };
    case "exponential":
      return { kind: "exponential", minMs: input.min, meanMs: input.mean };
    case "lognormal":
      return { kind: "lognormal", medianMs: input.median, p99Ms: input.p99 };
    case "pareto":
      return { kind: "pareto", minMs: input.min, shape: input.shape };
  }
}
