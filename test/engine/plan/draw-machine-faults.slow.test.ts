import { describe, expect, test } from "vitest";
import { clockBandMs, clocksBeyondSkew } from "../../../sim/engine/plan/clock-band.ts";
import { drawPlan } from "../../../sim/engine/plan/draw/draw-plan.ts";
import { checkPlan } from "../../../sim/engine/plan/load/load-plan-check.ts";
import type { Plan } from "../../../sim/engine/contract/plan.ts";
import { graceRemarks } from "../../../sim/engine/plan/scenario/grace-remarks.ts";
import { type Scenario, scenarioSchema } from "../../../sim/engine/plan/scenario/scenario.ts";
import type { Fault } from "../../../sim/engine/world/faults/index.ts";
import { known } from "./known-names.ts";
import { plainCache } from "../../support/plain-cache.ts";

const SEEDS = 100;

function scenario(fields: object): Scenario {
  return scenarioSchema.parse({ name: "x", story: "y", swarm: false, ...fields });
}

function plans(fields: object): Plan[] {
  const of = scenario(fields);
  return Array.from({ length: SEEDS }, (_, seed) => {
    const plan = drawPlan(of, { seed, system: plainCache, policy: "abd", invariants: ["linearizable"] });
    expect(checkPlan(plan, known)).toEqual([]);
    return plan;
  });
}

function faultsOf<Kind extends Fault["kind"]>(all: readonly Plan[], kind: Kind) {
  return all.flatMap(({ faults }) => faults.filter((fault) => fault.kind === kind)) as Extract<
    Fault,
    { kind: Kind }
  >[];
}

describe("randomly generated machine faults", () => {
  test("of the kind crash-at pick the number of events before the crash uniformly from its range", () => {
    const faults = [{ kind: "crash-at", count: 1, afterEvents: "1..4" }];
    const counts = [0, 0, 0, 0];
    for (const { afterEvents } of faultsOf(plans({ faults }), "crash-at")) {
      counts[afterEvents - 1] = (counts[afterEvents - 1] ?? 0) + 1;
    }
    expect(counts).toHaveLength(4);
    // 100 trials at a quarter have a standard deviation of 4.3.
    for (const count of counts) expect(Math.abs(count - 25)).toBeLessThan(18);
  });

  test("of the kinds slow-cpu and crash-loop have durations within the scenario's ranges", () => {
    const faults = [
      { kind: "slow-cpu", count: 1, cost: "5ms..9ms" },
      { kind: "crash-loop", count: 1, up: "30ms..40ms", down: "1s", lasts: "3s" },
    ];
    const all = plans({ faults });
    const costs = faultsOf(all, "slow-cpu").map(({ costMs }) => costMs);
    expect(costs).toHaveLength(SEEDS);
    expect(costs.every((ms) => ms >= 5 && ms < 9)).toBe(true);
    for (const { upMs, downMs } of faultsOf(all, "crash-loop")) {
      expect(upMs).toBeGreaterThanOrEqual(30);
      expect(upMs).toBeLessThan(40);
      expect(downMs).toBe(1000);
    }
  });

  test("rolling-restart uses every machine order, and leaves catch-up time between restarts", () => {
    const all = plans({ faults: [{ kind: "rolling-restart", count: 1 }], budget: { catchUp: "1500ms" } });
    const restarts = faultsOf(all, "rolling-restart");
    expect(restarts).toHaveLength(SEEDS);
    expect(new Set(restarts.map(({ machines }) => machines.join())).size).toBe(6);
    for (const { machines, startMs, endMs, downMs } of restarts) {
      expect(machines.toSorted()).toEqual(["n1", "n2", "n3"]);
      expect((endMs - startMs) / 3 - downMs).toBeGreaterThanOrEqual(1500);
    }
  });

  test("rolling-restart does not overlap with the crash of another machine", () => {
    const all = plans({
      faults: [
        { kind: "rolling-restart", count: 1, lasts: "6s", down: "100ms", between: "2s..8500ms" },
        { kind: "crash", count: 4, lasts: "200ms" },
      ],
      budget: { catchUp: "1s" },
    });
    const crashes = faultsOf(all, "crash");
    expect(crashes.length).toBeGreaterThan(10);
    expect(faultsOf(all, "rolling-restart").length).toBeGreaterThan(10);
    for (const { faults } of all) {
      const rolling = faults.find((fault) => fault.kind === "rolling-restart");
      if (rolling === undefined) continue;
      const shareMs = (rolling.endMs - rolling.startMs) / 3;
      for (const crash of faults) {
        if (crash.kind !== "crash") continue;
        for (const [place, machine] of rolling.machines.entries()) {
          const startMs = rolling.startMs + place * shareMs;
          const isMet = crash.startMs <= startMs + 1100 && startMs <= crash.endMs + 1000;
          // The same machine may forget twice in a row, if it was up in between.
          if (isMet) expect(crash.machine).toBe(machine);
          if (isMet) expect(crash.endMs < startMs || crash.startMs > startMs + 100).toBe(true);
        }
      }
    }
  });
});

describe("randomly generated clock faults", () => {
  const wild = [
    { kind: "clock-offset", count: "0..2", by: "1ms..500ms" },
    { kind: "clock-jump", count: "0..3", by: "1ms..500ms", corrected: false },
    { kind: "clock-drift", count: "0..4", ppm: "100..100000", lasts: "1s..9s" },
  ];

  test("are reduced or dropped to stay within the configured maximum clock skew", () => {
    const all = plans({ faults: wild, budget: { clockSkew: "100ms" } });
    const bands = all.map(({ faults }) => clockBandMs(faults));
    expect(Math.max(...bands)).toBeLessThanOrEqual(100);
    expect(Math.max(...bands)).toBeGreaterThan(90);
    expect(all.every(({ clockSkewMs }) => clockSkewMs === 100)).toBe(true);
    for (const { offsetMs } of faultsOf(all, "clock-offset"))
      expect(Math.abs(offsetMs)).toBeLessThanOrEqual(100);
    for (const { ppm, startMs, endMs } of faultsOf(all, "clock-drift")) {
      expect((Math.abs(ppm) * (endMs - startMs)) / 1_000_000).toBeLessThanOrEqual(100);
    }
    for (const kind of ["clock-offset", "clock-jump", "clock-drift"] as const) {
      expect(faultsOf(all, kind).length).toBeGreaterThan(20);
    }
  });

  test("set the clock back by seconds in a single-machine cluster, where no skew limit applies", () => {
    const faults = [{ kind: "clock-jump", count: 1, by: "1s..9s", direction: "backward", corrected: false }];
    const alone = plans({ cluster: { machines: 1 }, faults });
    expect(faultsOf(alone, "clock-jump")).toHaveLength(SEEDS);
    for (const { jumpMs } of faultsOf(alone, "clock-jump")) expect(jumpMs).toBeLessThanOrEqual(-1000);
    expect(alone.map(clocksBeyondSkew)).toEqual(alone.map(() => null));
    const two = alone.map((plan) => ({ ...plan, cluster: { ...plan.cluster, spares: ["s1"] } }));
    expect(two.map(clocksBeyondSkew)).not.toContain(null);
  });

  test("set a single machine's clock back by 1 s to 1 h if no amount or budget is given", () => {
    const faults = [{ kind: "clock-jump", count: 1, direction: "backward", corrected: false }];
    const jumps = faultsOf(plans({ cluster: { machines: 1 }, faults }), "clock-jump");
    expect(jumps).toHaveLength(SEEDS);
    for (const { jumpMs } of jumps) {
      expect(jumpMs).toBeLessThanOrEqual(-1000);
      expect(jumpMs).toBeGreaterThanOrEqual(-3_600_000);
    }
  });

  test("of kind clock-offset last for the whole fault phase by default", () => {
    const all = plans({ faults: [{ kind: "clock-offset", count: 1 }], budget: { clockSkew: "1s" } });
    for (const { startMs, endMs, offsetMs } of faultsOf(all, "clock-offset")) {
      expect([startMs, endMs]).toEqual([0, 10_000]);
      expect(Math.abs(offsetMs)).toBeGreaterThanOrEqual(100);
      expect(Math.abs(offsetMs)).toBeLessThanOrEqual(1000);
    }
  });

  test.each([
    ["clock-offset", "ahead", "behind", "offsetMs"],
    ["clock-jump", "forward", "backward", "jumpMs"],
    ["clock-drift", "fast", "slow", "ppm"],
  ])("follow the direction field: %s", (kind, plus, minus, field) => {
    const signs = (direction: string) => {
      const faults = [{ kind, count: 1, direction }];
      const all = plans({ faults, budget: { clockSkew: "1s" } });
      return new Set(all.map(({ faults: [fault] }) => Math.sign((fault as never)[field])));
    };
    expect(signs(plus)).toEqual(new Set([1]));
    expect(signs(minus)).toEqual(new Set([-1]));
    expect(signs("either")).toEqual(new Set([1, -1]));
  });

  test("add no clock skew bound to the test plan if the scenario has no clock fault", () => {
    expect(plans({ faults: [{ kind: "pause" }] }).some((plan) => "clockSkewMs" in plan)).toBe(false);
  });
});

test.each([
  ["no seed", { grace: "500ms" }, 1],
  ["some seeds", { grace: "2s" }, 1],
  ["every seed", { grace: "3s" }, 1],
  ["every seed", { grace: "1m" }, 1],
  ["no seed", { grace: "3s", disk: "kept" }, 1],
  ["no seed", { grace: "3s", among: ["n1", "n2"] }, 1],
  ["no seed", { grace: "3s" }, 2],
  ["every seed", { grace: "9s" }, 2],
])(
  "a slow rolling restart is left out of %s, as its warning says (settings %j, allowed data losses: %i)",
  (seeds, own, forgetting) => {
    const fields = {
      cluster: { machines: 5, replication: 5, durability: "journal" },
      faults: [{ kind: "rolling-restart", count: 1, lasts: "20s..25s", ...own }],
      budget: { forgetting },
      phases: { safety: "30s" },
    };
    const leftOut = plans(fields).filter(({ faults }) => faults.length === 0).length;
    expect({ 0: "no seed", [SEEDS]: "every seed" }[leftOut] ?? "some seeds").toBe(seeds);
    expect(graceRemarks(scenario(fields))).toEqual(
      seeds === "no seed" ? [] : [expect.stringContaining(`out of ${seeds}:`)],
    );
  },
);
