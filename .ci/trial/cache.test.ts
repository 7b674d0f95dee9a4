import { planArbitrary } from "cache-sim/fast-check";
import { runPlan, simTest } from "cache-sim/vitest";
import { assert, asyncProperty, nat } from "fast-check";
import { expect, test } from "vitest";

simTest("the cache survives a partition", "partition-heal", { policy: "abd", seeds: 2, timeoutMs: 120_000 });

test(
  "it survives any plan",
  () =>
    assert(
      asyncProperty(planArbitrary("calm"), async (plan) => {
        expect(await runPlan(plan)).toSatisfyInvariants();
      }),
      { numRuns: 3, seed: 1 },
    ),
  120_000,
);

test("the project's own version of fast-check shrinks a plan", async () => {
  const sizes = planArbitrary("calm")
    .map(({ operations }) => operations.length)
    .chain((size) => nat().map(() => size));
  const property = asyncProperty(sizes, (size) => Promise.resolve(size < 3));
  await expect(assert(property, { seed: 1 })).rejects.toThrow("Counterexample: [3]");
}, 120_000);
