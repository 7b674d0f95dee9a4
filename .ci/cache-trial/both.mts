// Application code with the types and classes of phyxius-cache, under a test of cache-sim. It is compiled and
// run.
import assert from "node:assert/strict";
import { simulate } from "cache-sim/sim";
import { type Cache, CacheError, type CacheOptions, policies } from "phyxius-cache";
import type * as Simulator from "cache-sim";

export const asSimulated = (
  cache: Cache,
  options: CacheOptions,
): [Simulator.Cache, Simulator.CacheOptions] => [cache, options];

async function visit(cache: Cache): Promise<void> {
  await cache.set("visits", 1);
  assert.equal(await cache.get("visits"), 1);
  await assert.rejects(cache.set("visits", 1, -1), CacheError);
}

await simulate({ policy: policies.find(({ name }) => name === "paxos"), seeds: 2 }, (sim) =>
  visit(sim.node("n1")),
);
console.log("the simulation ran");
