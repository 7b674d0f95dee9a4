/** Tests of a cache under injected faults, as they stand in a project that uses Vitest and fast-check. */
import { planArbitrary } from "cache-sim/fast-check";
import type { NamedInvariant } from "cache-sim/sim";
import { runPlan, simTest } from "cache-sim/vitest";
import * as fc from "fast-check";
import { expect, test } from "vitest";

simTest("abd keeps its promises while the network is split", "partition-heal", { policy: "abd", seeds: 5 });

simTest("a majority quorum survives restarts", "crash-restart", {
  policy: "quorum(read=2,write=2)",
  seeds: { first: 100, last: 105 },
  failingPlans: "until-passed",
});

test("whatever happens to the network, no client reads a value that nobody wrote", async () => {
  const plans = planArbitrary("lossy-network", { policy: "async-primary" });
  const property = fc.asyncProperty(plans, async (plan) => {
    const outcome = await runPlan({ ...plan, invariants: ["no-thin-air"] });
    expect(outcome).toSatisfyInvariants({ isStrict: true });
  });
  await fc.assert(property, { numRuns: 5, seed: 1 });
});

test("nobody is refused for longer than two seconds after a partition", async () => {
  const property = fc.asyncProperty(planArbitrary("partition-heal"), async (plan) => {
    const { recoveryUs } = (await runPlan(plan)).statistics;
    expect(recoveryUs ?? Number.POSITIVE_INFINITY).toBeLessThanOrEqual(2_000_000);
  });
  await fc.assert(property, { numRuns: 5, seed: 1 });
});

const quick: NamedInvariant = {
  name: "quick",
  check: ({ history }) =>
    history
      .filter(({ callUs, returnUs }) => returnUs - callUs > 5_000_000)
      .map((slow) => ({ summary: `${slow.id} took over 5 s`, operations: [slow] })),
};

simTest("no operation is slow without faults", "calm", { seeds: 1, invariants: [quick] });
