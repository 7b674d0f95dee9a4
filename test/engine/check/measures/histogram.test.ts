import { expect, test } from "vitest";
import { asHistogram } from "../../../../sim/engine/check/measures/histogram.ts";
import {
  type Measure,
  quantilesOf,
  sampleCount,
  samples,
} from "../../../../sim/engine/check/measures/measure.ts";
import { measureByName } from "../../../../sim/engine/check/measures/index.ts";
import { createSampler } from "../../../../sim/experiments/study/statistics.ts";

/** The values 1 to 49,000, and 2% failures. */
const histogram = asHistogram(
  samples(Array.from({ length: 50_000 }, (_, i) => (i < 49_000 ? i + 1 : Infinity))),
);

test("a histogram of 50,000 samples keeps the count and stores fewer than 5,000 values", () => {
  expect(sampleCount(histogram)).toBe(50_000);
  expect(histogram.kind === "samples" ? histogram.values.length : Infinity).toBeLessThan(5000);
});

test.each([
  [0.001, 50],
  [0.5, 25_000],
  [0.98, 49_000],
  [0.99, Infinity],
])("a histogram's quantile %d is %d, to within 0.1%", (quantile, exact) => {
  const [found] = quantilesOf([histogram], [quantile]);
  expect(found).toBeGreaterThanOrEqual(exact);
  expect(found).toBeLessThanOrEqual(exact * 1.001);
});

test("a latency percentile's confidence interval weights histogram buckets by their counts", () => {
  const { value, low, high } = createSampler(2).estimate(measureByName("read-p50") as Measure, [
    histogram,
    histogram,
  ]);
  for (const each of [value, low, high]) expect(each).toBeCloseTo(25_000, -2);
});

test("the samples of a short run stay exact", () => {
  expect(asHistogram(samples([1, 1.0001]))).toEqual({ kind: "samples", values: [1, 1.0001] });
});
