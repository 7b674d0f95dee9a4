import { expect, test } from "vitest";
import type { Cache } from "../../../src/index.ts";
import { outcomeOf, repeatedly } from "../../support/api-runs.ts";

/** One in three of them watches events. */
const plan = repeatedly("follow", 6);

test.each<[string, (cache: Cache) => Partial<Cache>, boolean]>([
  ["is told of every operation", () => ({}), false],
  [
    "notices events of other keys",
    (cache) => ({
      subscribe: (listener, filters) => cache.subscribe(listener, { ...filters, key: undefined }),
    }),
    true,
  ],
  [
    "notices that a subscription does not end",
    (cache) => ({ subscribe: (...args) => (cache.subscribe(...args), () => {}) }),
    true,
  ],
  [
    "notices a log that has everything",
    (cache) => ({ getAuditLog: (filters) => cache.getAuditLog({ ...filters, operation: undefined }) }),
    true,
  ],
])("the simulator's check of cache.subscribe and the audit log %s", async (_what, change, isWrong) => {
  const { violations } = await outcomeOf(plan, change);
  expect(new Set(violations.map(({ invariant }) => invariant))).toEqual(
    new Set(isWrong ? ["no-unhandled-rejection"] : []),
  );
});
