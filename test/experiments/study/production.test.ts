import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { sumOf } from "../../../sim/engine/kernel/collections.ts";
import type { StudyReport } from "../../../sim/experiments/study/explore.ts";
import { defined } from "../../support/defined.ts";

/**
 * Queries a second from a plain LRU cache with the numbers of studies/production.yaml, by Che's
 * approximation.
 */
function expectedLoad(): number {
  const bins: { count: number; weight: number }[] = [];
  for (let rank = 1, count = 1; rank <= 1e6; rank += count) {
    count = Math.min(Math.ceil(rank / 50), 1e6 + 1 - rank);
    bins.push({ count, weight: (rank + (count - 1) / 2) ** -0.9 });
  }
  const total = sumOf(bins, ({ count, weight }) => count * weight);
  const readsOf = (weight: number): number => (4950 * weight) / total;
  /**
   * A value lasts until a write, its TTL, or `idleS` without a read. The key is then absent until the next
   * read.
   */
  function presentShare(reads: number, idleS: number): number {
    const kept: number[] = [];
    for (let age = 0; age < 300; age++) {
      const evicted = Math.exp(-reads * idleS) * (age === idleS ? 1 : reads * (kept[age - idleS - 1] ?? 0));
      kept.push((kept.at(-1) ?? 1) - evicted);
    }
    const writes = reads / 99;
    const lifeS = kept.reduce(
      (sum, share, age) => sum + (share * Math.exp(-writes * age) * -Math.expm1(-writes)) / writes,
      0,
    );
    return lifeS / (lifeS + 1 / reads);
  }
  let idleS = 0;
  for (let step = 128; step >= 1; step /= 2)
    if (sumOf(bins, ({ count, weight }) => count * presentShare(readsOf(weight), idleS + step)) <= 200_000)
      idleS += step;
  return (
    50 +
    sumOf(bins, ({ count, weight }) => count * readsOf(weight) * (1 - presentShare(readsOf(weight), idleS)))
  );
}

test('before the fault, the origin load in the "production" example report matches the theoretical LRU miss rate', () => {
  const file = new URL("../../../reports/examples/production.json", import.meta.url);
  const { rows } = JSON.parse(readFileSync(file, "utf8")) as StudyReport;
  const expected = expectedLoad();
  expect(rows).toHaveLength(3);
  for (const { timeline } of rows) {
    const { origin, faults } = defined(timeline);
    const loads = defined(origin)
      .load.slice(
        0,
        faults.findIndex((share) => share > 0),
      )
      .filter((load) => load !== null);
    expect(sumOf(loads, Number) / loads.length / expected).toBeCloseTo(1, 1);
  }
});
