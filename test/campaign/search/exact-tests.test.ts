import { expect, test } from "vitest";
import { fisherTest, mcNemarTest } from "../../../sim/campaign/search/document/exact-tests.ts";

function choose(n: number, k: number): bigint {
  let product = 1n;
  for (let at = 1; at <= k; at++) product = (product * BigInt(n - at + 1)) / BigInt(at);
  return product;
}

/** Counts the ways to deal the failures to the runs, in whole numbers. */
function byCounting(a: number, n: number, b: number, m: number): number {
  let ways = 0n;
  for (let own = a; own <= a + b; own++) ways += choose(n, own) * choose(m, a + b - own);
  return Number((ways * 10n ** 15n) / choose(n + m, a + b)) / 1e15;
}

const p = (a: number, n: number, b: number, m: number): number =>
  fisherTest({ count: a, runs: n }, { count: b, runs: m });

test("Fisher's exact test gives the p-values of the lady tasting tea experiment", () => {
  expect(p(4, 4, 0, 4)).toBeCloseTo(1 / 70, 12);
  expect(p(3, 4, 1, 4)).toBeCloseTo(17 / 70, 12);
});

test("McNemar's test gives the exact binomial probabilities", () => {
  expect(mcNemarTest(7, 0)).toBeCloseTo(1 / 128, 12);
  expect(mcNemarTest(8, 2)).toBeCloseTo((45 + 10 + 1) / 1024, 12);
});

test("Fisher's exact test matches brute-force counting for small and very large tables", () => {
  for (let n = 0; n <= 7; n++)
    for (let m = 0; m <= 7; m++)
      for (let a = 0; a <= n; a++)
        for (let b = 0; b <= m; b++) expect(p(a, n, b, m)).toBeCloseTo(byCounting(a, n, b, m), 12);
  expect(p(130, 1e6, 200, 2e6)).toBeCloseTo(byCounting(130, 1e6, 200, 2e6), 9);
  expect(p(10, 1e5, 50_000, 1e5)).toBeCloseTo(1, 6);
});
