import { expect, test } from "vitest";
import { cacheSystem } from "../../../sim/cache/cache.ts";
import { drawPlan } from "../../../sim/cli/library/draw-plan.ts";
import { run } from "../../../sim/cli/library/run.ts";
import type { ConfigurableSystem } from "../../../sim/engine/registry/registry.ts";

/** The cache as a user could write it, with only the members of the public type `System`. */
const { meterExpiry: _meter, drawWarm: _warm, ...system } = cacheSystem as ConfigurableSystem;

const scenario = { name: "own", story: "A user's system.", phases: { safety: "1s", settle: "1s" } };

test("a run of a user's system with relative TTLs records a positive tolerance for late expiry", async () => {
  const workload = { clients: 1, operations: 2, ttl: { lasts: "1s" } };
  const plan = drawPlan(
    { ...scenario, cluster: { ttlMode: "relative" }, workload },
    { system, policy: "abd" },
  );
  const { record } = await run(plan, { system });
  expect(record.expiryAllowanceUs).toBeGreaterThan(0);
});

test("with a warm cache configured, a test plan for a user's system lists every key as cached from the start", () => {
  const workload = { keys: 2, mix: { get: 1 } };
  const plan = drawPlan(
    { ...scenario, origin: {}, application: { warm: true }, workload },
    { system, policy: "abd" },
  );
  expect(plan.application?.warm?.keys).toEqual(["k1", "k2"]);
});
