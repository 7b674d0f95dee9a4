import { expect, test } from "vitest";
import { cacheSystem as system } from "../../../sim/cache/cache.ts";
import { measureByName } from "../../../sim/engine/check/measures/index.ts";
import { estimate, type Measure, quantileOf } from "../../../sim/engine/check/measures/measure.ts";
import { drawPlan } from "../../../sim/engine/plan/draw/draw-plan.ts";
import { type ScenarioInput, scenarioSchema } from "../../../sim/engine/plan/scenario/scenario.ts";
import { run } from "../../../sim/engine/run/run.ts";

/** Runs 0.5% of a million keys in front of an origin that serves 2,500 queries a second. */
async function measured(
  changes: Partial<ScenarioInput>,
): Promise<{ valueOf: (name: string) => number | null; waitsMs: number[] }> {
  const scenario = scenarioSchema.parse({
    name: "large",
    story: "A large cache.",
    cluster: { machines: 1 },
    monitors: "basic",
    phases: { safety: "80s" },
    ...changes,
    origin: { concurrency: 25, serviceTime: "10ms", ...changes.origin },
    workload: {
      keys: 1_000_000,
      sample: "0.5%",
      mix: { get: 1 },
      begins: "20s",
      warmUp: "15s",
      ...changes.workload,
    },
  });
  const outcome = await run(drawPlan(scenario, { seed: 1, system, policy: "quorum", invariants: [] }), {
    system,
    invariants: [],
  });
  const waitsMs = (outcome.record.origin?.waits ?? [])
    .filter(({ fromUs, isRejected }) => fromUs > 20e6 && !isRejected)
    .map(({ fromUs, untilUs }) => (untilUs - fromUs) / 1000)
    .sort((a, b) => a - b);
  const valueOf = (name: string): number | null => {
    const measure = measureByName(name) as Measure;
    return estimate(measure, [measure.figure(outcome)]);
  };
  return { valueOf, waitsMs };
}

test("a run that simulates only a sample of the traffic scales its rates up to the full load, and reports no peaks or latencies", async () => {
  const { valueOf, waitsMs } = await measured({
    thresholds: { recordsMax: 200_000, stubsMax: 1_000_000 },
    application: { warm: true },
    workload: { rate: 2500 },
  });
  expect(Number(valueOf("origin-load")) / (0.8 * 2500)).toBeCloseTo(1, 1);
  expect(Number(valueOf("goodput")) / 2500).toBeCloseTo(1, 2);
  expect(quantileOf(waitsMs, 0.99)).toBeLessThan(10);
  expect(["origin-load-peak", "read-p50", "messages"].map(valueOf)).toEqual([null, null, null]);
});

test("an origin database at twice its capacity rejects half of the queries, and the rest wait for a full queue to drain", async () => {
  const { valueOf, waitsMs } = await measured({
    origin: { queueMax: 500 },
    application: { reads: "direct" },
    workload: { rate: 5000 },
  });
  expect(valueOf("availability")).toBeCloseTo(0.5, 1);
  expect(Number(quantileOf(waitsMs, 0.5)) / 200).toBeCloseTo(1, 1);
});

test("when only a sample of the traffic is simulated, each hot key is still loaded once per TTL", async () => {
  const { valueOf } = await measured({
    application: { reads: "getOrLoad", ttl: "30s" },
    workload: { rate: 5000, popularity: { kind: "hot", keys: 100, share: "100%" } },
  });
  expect(Number(valueOf("origin-load")) / (100 / 30)).toBeCloseTo(1, 1);
});

test("when only a sample of the traffic is simulated, reads of a hot key still miss while it is reloaded", async () => {
  const { valueOf } = await measured({
    origin: { concurrency: 1000, serviceTime: "400ms" },
    application: { warm: 2 },
    workload: { rate: 5000, mix: { get: 3999, set: 1 }, popularity: { kind: "hot", keys: 2, share: "100%" } },
  });
  // A key is absent for the 0.4 s of a query, is stored again and again for 0.4 s, and then waits 1.6 s for a
  // write.
  expect(valueOf("hit-ratio")).toBeCloseTo(2 / 2.4, 1);
});
