import { pathToFileURL } from "node:url";
import { expect, test } from "vitest";
import { cacheSystem } from "../../../sim/cache/cache.ts";
import { knownInvariants } from "../../../sim/cache/invariants/index.ts";
import type { System } from "../../../sim/engine/contract/system.ts";
import { run } from "../../../sim/engine/run/run.ts";
import { planOfSimpleCase } from "../../support/simple-case-plan.ts";

const FILE = "./policy.mjs";
const RAFT = "test/fixtures/protocols/sticky-raft.mjs";
const LEASE = "test/bench/protocols/lease.mjs";
const names = ["linearizable", "no-expired-hit", "operations-end"];
const invariants = knownInvariants.filter(({ name }) => names.includes(name));

async function systemOf(file: string, bug?: string): Promise<System> {
  const { createPolicy } = (await import(pathToFileURL(file).href)) as {
    createPolicy: (bug?: string) => object;
  };
  return cacheSystem.withPolicy?.(FILE, { policy: createPolicy(bug) }) as System;
}

async function runCase(system: System, policy: string, name: string) {
  const { violations, behaviour } = await run(planOfSimpleCase(system, policy, name, names), {
    system,
    invariants,
  });
  return {
    violated: [...new Set(violations.map((each) => each.invariant))],
    isCounted: behaviour.features.includes(`case/${name}`),
  };
}

test.each([
  ["ignores-disk-errors", "the leader has a full disk during a write, and restarts", RAFT, "linearizable"],
  ["ignores-disk-errors", "a follower has a failing disk during a write, and restarts", RAFT, "linearizable"],
  ["skips-sync", "a follower has a slow disk during a write, and restarts", RAFT, "linearizable"],
  ["ids-only-on-leader", "the leader is cut off while an overwritten write is retried", RAFT, "linearizable"],
  ["ids-lost-at-restart", "the leader restarts while an overwritten write is retried", RAFT, "linearizable"],
  ["ttl-from-apply", "the leader restarts with the others after a value has expired", RAFT, "no-expired-hit"],
  ["write-proposed-once", "the leader is cut off for a moment during a write", LEASE, "operations-end"],
  ["campaigns-at-start", "the leader is cut off while the others restart", RAFT, "linearizable"],
])(
  "the bug %s fails the case in which %s, and the correct policy passes it",
  async (bug, name, file, invariant) => {
    const faulty = await runCase(await systemOf(file, bug), FILE, name);
    expect(faulty).toEqual({ violated: expect.arrayContaining([invariant]), isCounted: true });
    expect(await runCase(await systemOf(file), FILE, name)).toEqual({ violated: [], isCounted: true });
  },
);
