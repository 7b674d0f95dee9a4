import fc from "fast-check";
import { describe, expect, test } from "vitest";
import { type Batch, batchesOf, without } from "../../../sim/campaign/search/batches.ts";
import { sameSeeds } from "../../../sim/campaign/search/schedule.ts";
import { countSeeds, isRerun, type Job } from "../../../sim/engine/registry/job.ts";

const job = {} as Job;

function seedsOf(batches: readonly Batch[], jobIndex: number): number[] {
  return batches
    .filter((batch) => batch.jobIndex === jobIndex)
    .flatMap(({ seeds }) => Array.from({ length: countSeeds(seeds) }, (_, index) => seeds.first + index));
}

describe("seed batches", () => {
  test("contain every seed of every job once, in order, at most 100 in each", () => {
    fc.assert(
      fc.property(
        fc.nat(10_000),
        fc.integer({ min: 1, max: 700 }),
        fc.integer({ min: 1, max: 9 }),
        (from, size, workers) => {
          const seeds = { first: from, last: from + size - 1 };
          const batches = [...batchesOf([job, job], seeds, workers)];
          const all = Array.from({ length: size }, (_, index) => from + index);
          expect(seedsOf(batches, 0)).toEqual(all);
          expect(seedsOf(batches, 1)).toEqual(all);
          expect(Math.max(...batches.map((batch) => countSeeds(batch.seeds)))).toBeLessThanOrEqual(100);
        },
      ),
    );
  });

  test("are generated lazily, so that ten million seeds need no memory", () => {
    const [first] = batchesOf([job], { first: 0, last: 9_999_999 }, 2);
    expect(first).toEqual({ jobIndex: 0, seeds: { first: 0, last: 99 } });
  });

  test("of a race search end with each stage, and have at most 16 pairs", () => {
    const seeds = { first: 1, last: 40 };
    const trials = {
      pairs: Array.from({ length: 40 }, () => ({})),
      stages: [{ lastSeed: 3 }, { lastSeed: 21 }],
    };
    const jobs = [{ seeds, trials } as unknown as Job];
    const expected = [
      [1, 3],
      [4, 19],
      [20, 21],
      [22, 32],
      [33, 40],
    ].map(([first, last]) => ({ first, last }));
    expect([...batchesOf(jobs, seeds, 4)].map((batch) => batch.seeds)).toEqual(expected);
    const take = sameSeeds(seeds, jobs);
    expect(expected.map(() => take(1, 0))).toEqual(expected);
  });

  test("can be split to exclude the seed that crashed a worker", () => {
    const batch = { jobIndex: 3, seeds: { first: 10, last: 20 } };
    expect(without(batch, 10)).toEqual([{ jobIndex: 3, seeds: { first: 11, last: 20 } }]);
    expect(without(batch, 20)).toEqual([{ jobIndex: 3, seeds: { first: 10, last: 19 } }]);
    expect(without(batch, 15)).toHaveLength(2);
    expect(without({ jobIndex: 0, seeds: { first: 1, last: 1 } }, 1)).toEqual([]);
  });
});

describe("the seeds that are rerun to check determinism", () => {
  test("are the first seed and two percent of the rest", () => {
    const seeds = { first: 17, last: 1016 };
    const all = Array.from({ length: countSeeds(seeds) }, (_, index) => seeds.first + index);
    const sample = all.filter((seed) => isRerun(seed, seeds, true));
    expect(sample).toHaveLength(21);
    expect(sample[0]).toBe(17);
    expect(isRerun(1, { first: 1, last: 1 }, true)).toBe(true);
    expect(all.filter((seed) => isRerun(seed, seeds, false))).toEqual(sample.slice(1));
  });
});
