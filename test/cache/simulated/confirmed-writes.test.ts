/**
 * Policies with messages of their own report to the monitors what they have confirmed, through the hooks of
 * their kit.
 */
import { describe, expect, test } from "vitest";
import { createCacheSystem } from "../../../sim/cache/cache.ts";
import { invariants } from "../../../sim/cache/invariants/index.ts";
import type { Plan } from "../../../sim/engine/contract/plan.ts";
import { run } from "../../../sim/engine/run/run.ts";
import { type CacheRecord, type Policy, policyNamed } from "../../../src/index.ts";
import { cachePlan } from "../../support/cache-plan.ts";
import { defined } from "../../support/defined.ts";

/** Replicas acknowledge records, which never reach their stores. */
function storingNothing(policy: Policy): Policy {
  return {
    ...policy,
    create(kit) {
      const aside = new Map<string, CacheRecord>();
      return policy.create({
        ...kit,
        store: { ...kit.store, get: (key) => aside.get(key) },
        keep(record, done) {
          aside.set(record.key, record);
          done("kept");
        },
        keepAll: (_, done) => done(true),
      });
    },
  };
}

/** No client reads, so only a monitor can notice. */
async function contradictionsOf(policy: Policy, monitors: Plan["monitors"]): Promise<string[]> {
  const operations = [{ id: "c1#1", client: "c1", atMs: 100, f: "set", key: "k", input: { value: "c1:1" } }];
  const { violations } = await run(cachePlan({ policy: policy.name, operations, monitors }), {
    system: createCacheSystem([policy]),
    invariants: invariants.filter(({ name }) => name === "no-contradiction"),
  });
  return violations.map(({ summary }) => summary);
}

describe.each(["paxos", "multi-paxos", "chain"])("under %s", (name) => {
  const policy = defined(policyNamed(name));

  test.each([
    ["all", undefined],
    ["the basic", "basic" as const],
  ])("%s runtime checks report an acknowledged write that no replica stores", async (_, monitors) => {
    expect(await contradictionsOf(storingNothing(policy), monitors)).toContainEqual(
      expect.stringMatching(/A read can miss \S+ of "k", which was confirmed/),
    );
    expect(await contradictionsOf(policy, monitors)).toEqual([]);
  });
});
