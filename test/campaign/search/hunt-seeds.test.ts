import assert from "node:assert/strict";
import fc from "fast-check";
import { expect, test } from "vitest";
import { createHuntSeeds } from "../../../sim/campaign/search/hunt.ts";
import { countSeeds } from "../../../sim/engine/registry/job.ts";
import { testProperty } from "../../support/property.ts";
import { assertOrder } from "../../support/assert-order.ts";

test("an unsharded search takes consecutive seeds, and resumes after the last seed", () => {
  const seeds = createHuntSeeds({ index: 1, count: 1 }, 0);
  expect([seeds.take(60), seeds.take(60), seeds.take(5)]).toEqual([
    { first: 1, last: 60 },
    { first: 61, last: 100 },
    { first: 101, last: 105 },
  ]);
  expect(seeds.last).toBe(105);
  expect(createHuntSeeds({ index: 1, count: 1 }, seeds.last).take(1)).toEqual({ first: 106, last: 106 });
});

const sizes = fc.array(fc.integer({ min: 1, max: 100 }), { minLength: 1, maxLength: 60 });

testProperty([fc.integer({ min: 1, max: 9 }), sizes, sizes], { seed: 1, numRuns: 100 })(
  "the shards of a search take disjoint, increasing seeds, also after they resume",
  (count, before, after) => {
    const taken = new Set<number>();
    let total = 0;
    for (let index = 1; index <= count; index++) {
      let latest = 0;
      for (const part of [before, after]) {
        const seeds = createHuntSeeds({ index, count }, latest);
        for (const size of part) {
          const range = seeds.take(size);
          assertOrder(range.first, ">", latest);
          assertOrder(countSeeds(range), ">", 0);
          assertOrder(countSeeds(range), "<=", size);
          for (let seed = range.first; seed <= range.last; seed++) taken.add(seed);
          total += countSeeds(range);
          latest = range.last;
          assert.equal(seeds.last, latest);
        }
      }
    }
    assert.equal(taken.size, total);
  },
);

test("the shards of a search take alternating blocks of 100 seeds, also when they resume", () => {
  const second = { index: 2, count: 2 };
  expect(createHuntSeeds({ index: 1, count: 2 }, 7049, 7050).take(5)).toEqual({ first: 7050, last: 7054 });
  expect(createHuntSeeds(second, 7049, 7050).take(500)).toEqual({ first: 7150, last: 7249 });
  expect(createHuntSeeds(second, 7249, 7050).take(1)).toEqual({ first: 7350, last: 7350 });
});
