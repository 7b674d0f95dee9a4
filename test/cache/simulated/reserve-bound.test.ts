import { expect, test } from "vitest";
import { createCacheSystem } from "../../../sim/cache/cache.ts";
import { bounds } from "../../../sim/engine/check/invariants/bounds.ts";
import { run } from "../../../sim/engine/run/run.ts";
import { createCache, openCache, policies } from "../../../src/index.ts";
import { cachePlan } from "../../support/cache-plan.ts";

/** Tombstones fill nodes that report a limit of 3 records, and enforce `recordsMax`. */
async function violationsWith(recordsMax: number): Promise<string[]> {
  const plan = cachePlan({
    operations: Array.from({ length: 8 }, (_, index) => ({
      id: `delete ${index}`,
      client: "c1",
      atMs: 100 + index,
      f: "delete",
      key: `k${index}`,
    })),
    thresholds: { recordsMax: 3 },
  });
  const system = createCacheSystem(policies, {
    createCache(options) {
      const cache = createCache({ ...options, limits: { ...options.limits, recordsMax } });
      const getUsage = () =>
        cache.getUsage().map((usage) => (usage.what === "records" ? { ...usage, max: 3 } : usage));
      return { ...cache, getUsage };
    },
    openCache,
  });
  const { violations } = await run(plan, { system, invariants: [bounds] });
  return violations.map(({ summary }) => summary);
}

test("the bounds invariant allows a node 1.5 times its record limit, rounded up, and reports one record more", async () => {
  expect(await violationsWith(3)).toEqual([]);
  expect((await violationsWith(4))[0]).toMatch(/had 6 records at .*; its bound is 5$/);
});
