import { expect, test } from "vitest";
import { accuracyOf, type RateComparison, CONDITIONS } from "../../../sim/cache/calibration/check-costs.ts";

const row = (
  place: number,
  policy: string,
  predicted: number,
  real: number,
  spread: number,
): RateComparison => ({
  condition: CONDITIONS[place] as RateComparison["condition"],
  policy,
  predicted,
  real,
  low: real - spread,
  high: real + spread,
});

test("predictions that are all twice the measured values have no error in their ratios", () => {
  expect(accuracyOf([row(0, "a", 200, 100, 1), row(0, "b", 600, 300, 1)])).toEqual({
    mean: 0,
    p90: 0,
    worst: 0,
    meanOfValues: 1,
    p90OfValues: 1,
    pairs: 1,
    distinct: 1,
    misordered: [],
  });
});

test("two predicted costs count as wrongly ordered only if their measurements differ by more than the noise", () => {
  const rows = [
    row(0, "a", 110, 100, 1),
    row(0, "b", 100, 110, 1),
    row(1, "a", 110, 100, 6),
    row(1, "b", 100, 110, 6),
  ];
  const { mean, distinct, misordered } = accuracyOf(rows);
  expect(mean).toBeCloseTo(0.21);
  expect({ distinct, misordered }).toEqual({ distinct: 1, misordered: [[rows[1], rows[0]]] });
});
