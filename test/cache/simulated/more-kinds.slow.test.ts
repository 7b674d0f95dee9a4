import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { presentSubjects } from "../../../sim/engine/contract/subject-text.ts";
import { invariants } from "../../../sim/cache/invariants/index.ts";
import { drawPlan } from "../../../sim/engine/plan/draw/draw-plan.ts";
import { readScenario } from "../../../sim/engine/plan/load/load-file.ts";
import type { Outcome } from "../../../sim/engine/run/outcome.ts";
import { run } from "../../../sim/engine/run/run.ts";
import { createCacheSystem } from "../../../sim/cache/cache.ts";
import { type Policy, policies, policyNamed } from "../../../src/index.ts";
import { plainCache } from "../../support/plain-cache.ts";
import { isFull } from "../../support/depth.ts";

/**
 * Compare-and-set, touch and loads: what policies do with them, and what the harness finds when they do it
 * wrong.
 */

const FOLDER = join(import.meta.dirname, "../../../scenarios");

async function outcomeOf(
  scenario: string,
  policy: Policy,
  seed: number,
  waitForOthersMs?: number,
): Promise<Outcome> {
  const loaded = readScenario(join(FOLDER, scenario), { policies: [], invariants: [] });
  if (!loaded.ok) throw new Error(`${scenario} does not load`);
  const names = invariants.map(({ name }) => name);
  const workload = { ...loaded.value.workload, waitForOthersMs };
  const plan = drawPlan(
    { ...loaded.value, workload },
    { seed, system: plainCache, policy: policy.name, invariants: names },
  );
  return run(plan, { system: createCacheSystem([policy]), invariants });
}

/** How many loads began while another machine was loading the key. */
function overlapsOf({ record: { loads } }: Outcome): number {
  const overlaps = loads.filter((load) =>
    loads.some(
      ({ machine, key, fromUs, untilUs }) =>
        machine !== load.machine && key === load.key && fromUs < load.fromUs && load.fromUs < untilUs,
    ),
  );
  return overlaps.length;
}

/** Whether a policy breaks an invariant in one of the first seeds. */
async function breaks(invariant: string, policy: Policy, scenario: string): Promise<boolean> {
  for (let seed = 1; seed <= 10; seed++) {
    const { violations } = await outcomeOf(scenario, policy, seed);
    if (violations.some((each) => each.invariant === invariant && each.endedBy === undefined)) return true;
  }
  return false;
}

const named = (name: string): Policy => policyNamed(name) as Policy;

describe("simulated workloads with more operation kinds", () => {
  test("compareAndSet works under async-primary, and is not supported under abd and quorum", async () => {
    const results = new Map<string, Set<string | undefined>>();
    for (const policy of presentSubjects(policies).filter(({ hasFixedOwners }) => hasFixedOwners)) {
      const { record } = await outcomeOf("compare-and-set.yaml", policy, 3);
      const swaps = record.history.filter(
        ({ kind, expected }) => kind === "compareAndSet" && expected !== null,
      );
      expect(swaps.length).toBeGreaterThan(20);
      results.set(policy.name, new Set(swaps.map(({ effect, error }) => effect ?? error ?? undefined)));
    }
    const done = results.get("async-primary");
    expect([...(done ?? [])]).toEqual(expect.arrayContaining(["wrote", "found"]));
    expect(done).not.toContain("not-supported");
    for (const name of ["abd", "quorum"]) expect(results.get(name)).toEqual(new Set(["not-supported"]));
  });

  test("a run covers stored, shared and cached loads, and touches that hit and miss", async () => {
    const { record, violations } = await outcomeOf("stampede-with-loader.yaml", named("abd"), 1);
    expect(violations).toEqual([]);
    const seen = new Set(record.history.map(({ kind, effect }) => `${kind} ${effect}`));
    for (const what of ["getOrLoad wrote", "getOrLoad found", "touch touched", "touch found"]) {
      expect(seen).toContain(what);
    }
    const called = new Set(record.loads.map(({ operation }) => operation));
    const shared = record.history.filter(({ kind, effect, id, found, value }) => {
      return kind === "getOrLoad" && effect === "found" && !called.has(id) && found !== value;
    });
    expect(shared.length).toBeGreaterThan(0);
    expect(record.loads.length).toBeGreaterThan(10);
  });

  test.runIf(isFull).each(presentSubjects(policies).filter(({ hasFixedOwners }) => hasFixedOwners))(
    "waiting for other nodes' loads removes most overlapping loads across machines, with $name",
    async (policy) => {
      let apart = 0;
      let together = 0;
      for (let seed = 1; seed <= 5; seed++) {
        apart += overlapsOf(await outcomeOf("stampede-with-loader.yaml", policy, seed));
        const outcome = await outcomeOf("stampede-with-loader.yaml", policy, seed, 500);
        together += overlapsOf(outcome);
        expect(
          outcome.violations.filter(({ invariant }) => policy.promises.includes(invariant as never)),
        ).toEqual([]);
      }
      expect(apart).toBeGreaterThan(25);
      expect(together).toBeLessThan(apart / 8);
    },
  );
});

describe("planted bugs in compareAndSet, touch and loads", () => {
  test("a compareAndSet implemented as get then set violates linearizable", async () => {
    const asyncPrimary = named("async-primary");
    const inTwoSteps: Policy = {
      ...asyncPrimary,
      create(kit) {
        const node = asyncPrimary.create(kit);
        return {
          ...node,
          async compareAndSet(operation, expected, value, ttlMs) {
            const found = await node.get(operation);
            const version = found?.version ?? null;
            if (version !== expected) return { isSet: false, version, value: found?.value ?? null };
            await node.set(operation, value, ttlMs);
            return { isSet: true, version: null, value: null };
          },
        };
      },
    };
    expect(await breaks("linearizable", inTwoSteps, "compare-and-set.yaml")).toBe(true);
  });

  test("a touch implemented as get then set violates linearizable", async () => {
    const abd = named("abd");
    const setsAgain: Policy = {
      ...abd,
      create(kit) {
        const node = abd.create(kit);
        return {
          ...node,
          async touch(operation, ttlMs) {
            const found = await node.get(operation);
            if (found === null) return false;
            await node.set(operation, found.value, ttlMs);
            return true;
          },
        };
      },
    };
    expect(await breaks("linearizable", setsAgain, "stampede-with-loader.yaml")).toBe(true);
  });

  test("a policy whose callers never share a load violates single-flight", async () => {
    const abd = named("abd");
    let met = 0;
    const neverShares: Policy = {
      ...abd,
      create(kit) {
        const node = abd.create(kit);
        return {
          ...node,
          async get(operation) {
            const found = await node.get(operation);
            operation.seen = { counter: ++met, node: kit.self, incarnation: kit.incarnation };
            return found;
          },
        };
      },
    };
    expect(await breaks("single-flight", neverShares, "stampede-with-loader.yaml")).toBe(true);
  });
});
