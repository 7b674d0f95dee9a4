import { expect, test } from "vitest";
import { watchFailovers } from "../../../sim/cache/monitors/failovers.ts";
import type { CacheEvent } from "../../../src/index.ts";
import { cachePlan } from "../../support/cache-plan.ts";

const takeover = (key: string, epoch: number) =>
  ({ type: "cache.failover.completed", key, epoch }) as CacheEvent;

test("a key has one primary in each epoch, until the members change", () => {
  const plan = cachePlan();
  const first = watchFailovers({ id: "n1", incarnation: 1 }, plan);
  const second = watchFailovers({ id: "n2", incarnation: 1 }, plan);
  expect([first(takeover("k", 1)), second(takeover("k", 2)), second(takeover("j", 1))]).toEqual([
    null,
    null,
    null,
  ]);
  expect(second(takeover("k", 1))).toBe('n1 and n2 both took "k" over in epoch 1');
  first({ type: "cache.membership.changed" } as CacheEvent);
  expect(second(takeover("k", 1))).toBeNull();
});
