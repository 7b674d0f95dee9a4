import { describe, expect, test } from "vitest";
import { invariants } from "../../../sim/cache/invariants/index.ts";
import { drawPlan } from "../../../sim/engine/plan/draw/draw-plan.ts";
import { readScenario } from "../../../sim/engine/plan/load/load-file.ts";
import { cacheSystem } from "../../../sim/cache/cache.ts";
import { replay } from "../../../sim/engine/trace/replay.ts";
import { known } from "../plan/known-names.ts";
import { plainCache } from "../../support/plain-cache.ts";

describe("a network that corrupts frames", () => {
  test("causes no violation, because the cache rejects every corrupted frame by checksum", async () => {
    const loaded = readScenario("scenarios/calm.yaml", {
      ...known,
      invariants: invariants.map(({ name }) => name),
    });
    if (!loaded.ok) throw new Error(JSON.stringify(loaded.problems));
    const plan = drawPlan(loaded.value, { seed: 1, system: plainCache, policy: "abd", invariants: [] });
    const { outcome, events } = await replay(
      { ...plan, network: { ...plan.network, corrupt: 0.3 } },
      { system: cacheSystem, invariants: invariants.filter(({ name }) => name === "linearizable") },
    );
    const damaged = events.filter(({ kind }) => kind === "net.corrupt");
    expect(damaged.length).toBeGreaterThan(100);
    expect(damaged).toHaveLength(outcome.statistics.network.corrupted);
    const causes = new Set(damaged.map(({ index }) => index));
    const arrived = events.filter(({ kind, cause }) => kind === "net.deliver" && causes.has(cause));
    expect(arrived.length).toBeGreaterThan(100);
    for (const { data } of arrived) {
      expect(data).toMatchObject({ message: { problem: "the checksum does not match" } });
    }
    expect(outcome.violations).toEqual([]);
  });
});
