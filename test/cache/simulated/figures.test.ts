import { createControlledClock } from "@phyxius/clock";
import { expect, test } from "vitest";
import { type Cache, type CacheState, createCache, policies } from "../../../src/index.ts";
import { newNode, type NodeInfo } from "../../../src/base/state.ts";
import { createFigures } from "../../../sim/cache/monitors/statistics.ts";
import { cachePlan } from "../../support/cache-plan.ts";

const [policy] = policies.filter(({ name }) => name === "abd") as [(typeof policies)[number]];

/** What is wrong with a cache that says something else of itself. */
function wrongWith(change: (cache: Cache) => Partial<Cache>): readonly string[] {
  const limits = { hintsMax: 5 };
  const cache = createCache({ clock: createControlledClock(), limits });
  const figures = createFigures(cachePlan({ thresholds: limits }), policy, () => 0);
  const changed = { ...cache, ...change(cache) };
  return figures.gauges(changed, changed.getStats()).map(({ name }) => name);
}

const withNode = (cache: Cache, fields: Partial<NodeInfo>): Partial<Cache> => {
  const state = cache.getStateSnapshot();
  const nodes = state.nodes.set("n2", { ...newNode("n2"), ...fields });
  return {
    getStateSnapshot: (): CacheState => ({ ...state, nodes }),
    getStats: () => ({
      ...cache.getStats(),
      nodeCount: 1,
      healthyNodes: fields.status === undefined ? 1 : 0,
    }),
  };
};

test("the figures of a node fit together", () => {
  expect(wrongWith(() => ({}))).toEqual([]);
  expect(wrongWith((cache) => withNode(cache, {}))).toEqual([]);
});

test.each<[string, (cache: Cache) => Partial<Cache>]>([
  ["records held", (cache) => ({ getStats: () => ({ ...cache.getStats(), cacheSize: 1 }) })],
  ["hits in a hundred reads", (cache) => ({ getStats: () => ({ ...cache.getStats(), hitRate: 0.5 }) })],
  ['the limit of "hints"', () => ({ getUsage: () => [{ what: "hints", level: 0, max: 1 }] })],
  ["other nodes that cannot be as it says", (cache) => withNode(cache, { isSuspected: true })],
  ["other nodes that cannot be as it says", (cache) => withNode(cache, { status: "unhealthy" })],
])("it is noticed that the wrong number is notified of %s", (what, change) => {
  expect(wrongWith(change)).toEqual([`too many or too few, as it told of ${what}`]);
});
