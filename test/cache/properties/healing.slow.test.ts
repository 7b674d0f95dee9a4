import fc from "fast-check";
import { expect } from "vitest";
import { drawPlan } from "../../../sim/engine/plan/draw/draw-plan.ts";
import { scenarioSchema } from "../../../sim/engine/plan/scenario/scenario.ts";
import { WALL_START_MS } from "../../../sim/engine/world/clocks/machine-clock.ts";
import { injure } from "../../support/injure.ts";
import { worldHarness } from "../../support/world-harness.ts";
import { plainCache } from "../../support/plain-cache.ts";
import { testProperty } from "../../support/property.ts";

const SKEW_MS = 80;

const scenario = scenarioSchema.parse({
  name: "everything",
  story: "Everything that can happen to machines and clocks happens.",
  cluster: { machines: 4 },
  faults: [
    { kind: "pause", count: "0..3" },
    { kind: "slow-cpu", count: "0..3" },
    { kind: "crash", count: "0..3" },
    { kind: "crash-at", count: "0..3", afterEvents: "1..300" },
    { kind: "crash-loop", count: "0..2" },
    { kind: "rolling-restart", count: "0..1", lasts: "8s", down: "100ms..500ms" },
    { kind: "clock-offset", count: "0..2" },
    { kind: "clock-jump", count: "0..2" },
    { kind: "clock-jump", count: "0..2", corrected: false },
    { kind: "clock-drift", count: "0..3" },
  ],
  budget: { catchUp: "1s", clockSkew: `${SKEW_MS}ms` },
});

testProperty([fc.nat(1_000_000)], { seed: 20260304, numRuns: 40 })(
  "when the fault phase ends, every machine is up and unpaused, with its clock within the skew",
  async (seed) => {
    const { cluster, faults, phases } = drawPlan(scenario, {
      seed,
      system: plainCache,
      policy: "abd",
      invariants: [],
    });
    const registry = worldHarness(cluster.machines);
    for (const fault of faults) injure(registry, fault.kind, fault);
    for (let at = 5; at < phases.healMs; at += 20) {
      registry.at(at, () => {
        for (const from of cluster.machines) {
          if (!registry.world.machine(from).isUp) continue;
          for (const to of cluster.machines) if (to !== from) registry.send(from, to, "x");
        }
      });
    }
    await registry.kernel.run(phases.healMs * 1000);
    // What waited by then has its turn, and messages under way arrive.
    await registry.kernel.run(phases.healMs * 1000 + 10_000);
    for (const machine of cluster.machines) {
      const { isUp, processor, bootedAtUs } = registry.world.machine(machine);
      expect({ machine, isUp, isFree: processor.isFree }).toEqual({ machine, isUp: true, isFree: true });
      expect(bootedAtUs).toBeLessThanOrEqual(phases.healMs * 1000);
      const errorMs = registry.env(machine).clock.now().wallMs - WALL_START_MS - registry.kernel.nowUs / 1000;
      expect(Math.abs(errorMs)).toBeLessThanOrEqual(SKEW_MS + 0.001);
    }
    expect(registry.errors).toEqual([]);
  },
);
