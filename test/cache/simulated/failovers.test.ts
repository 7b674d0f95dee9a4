import { Map } from "immutable";
import { expect, test } from "vitest";
import { watchFailovers } from "../../../sim/cache/monitors/failovers.ts";
import type { CacheEvent, CacheState } from "../../../src/index.ts";
import { cachePlan } from "../../support/cache-plan.ts";

const holding = (node: string, counter: number): CacheState =>
  ({ records: Map({ k: { version: { counter, node, incarnation: 1 } } }) }) as unknown as CacheState;
const taken = (epoch: number): CacheEvent => ({
  type: "cache.failover.completed",
  operation: null,
  key: "k",
  epoch,
});
const deposed = (epoch: number, writesLost: number): CacheEvent => ({
  type: "cache.failover.deposed",
  operation: null,
  key: "k",
  epoch,
  nodeId: "n1",
  writesLost,
});

test("nodes agree about a failover, and count it once", () => {
  const plan = cachePlan();
  const states = { n1: holding("n2", 5), n2: holding("n2", 5) };
  const [first, second] = (["n1", "n2"] as const).map((id) =>
    watchFailovers({ id, incarnation: 1 }, plan, () => states[id]),
  );
  const at = 4_294_967_296;
  expect(first?.problemOf(taken(3))).toBeNull();
  expect(second?.problemOf(deposed(3, 0))).toBeNull();
  expect(second?.problemOf(deposed(3, 0))).toMatch(/counted one failover twice/);
  expect(first?.problemOf(taken(6))).toBeNull();
  states.n2 = holding("n2", 8);
  expect(second?.problemOf(deposed(6, 0))).toMatch(/had not found, and counted none as lost/);
  states.n2 = holding("n2", 7 * at);
  expect(second?.problemOf(deposed(5, 0))).toBeNull();
  states.n2 = holding("n2", 8);
  expect(second?.problemOf(taken(6))).toMatch(/n1 and n2 both took "k" over in epoch 6/);
  first?.reached("handed-over");
  expect(first?.problemOf(taken(9))).toMatch(/had not found what n2 held/);
  states.n2 = holding("n2", 12 * at);
  expect(first?.problemOf(taken(12))).toBeNull();
});

test("whoever is replaced knows by whom, and how much was lost", () => {
  const plan = cachePlan();
  const state = holding("n2", 5);
  const [first, second] = ["n1", "n2"].map((id) => watchFailovers({ id, incarnation: 1 }, plan, () => state));
  expect(first?.problemOf(taken(3))).toBeNull();
  expect(first?.problemOf(taken(6))).toBeNull();
  expect(second?.problemOf(deposed(3, 1))).toMatch(
    /^n1 had found the last write of "k", and n2 counted 1 as/,
  );
  const another = { ...deposed(6, 0), nodeId: "n3" } as CacheEvent;
  expect(second?.problemOf(another)).toBe('n2 said that n3 had taken "k" over in epoch 6, and that was n1');
});
