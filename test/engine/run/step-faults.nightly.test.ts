import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { pathToFileURL } from "node:url";
import { assert, expect, test } from "vitest";
import { cacheSystem } from "../../../sim/cache/cache.ts";
import { knownInvariants } from "../../../sim/cache/invariants/index.ts";
import type { Plan } from "../../../sim/engine/contract/plan.ts";
import type { System } from "../../../sim/engine/contract/system.ts";
import { preparePlan } from "../../../sim/engine/registry/prepare-plan.ts";
import { run } from "../../support/run-drawn.ts";
import { shrink } from "../../../sim/engine/shrink/shrink.ts";
import type { Action } from "../../../sim/engine/world/actions/index.ts";
import type { ProtocolStep } from "../../../sim/engine/world/actions/step-log.ts";
import { isSequence, type SequenceFault } from "../../../sim/engine/world/faults/sequence.ts";
import { type Aim, atStep, withObservation } from "../../../sim/engine/world/actions/build-actions.ts";
import { loadedScenario } from "../../support/scenario-files.ts";

const FILE = "./policy.mjs";
const RAFT = "tools/bench/protocols/raft.mjs";
const names = ["linearizable", "operations-end"];
const invariants = knownInvariants.filter(({ name }) => names.includes(name));

async function systemOf(file: string, declared: object = {}): Promise<System> {
  const { policy } = (await import(pathToFileURL(file).href)) as { policy: object };
  return cacheSystem.withPolicy?.(FILE, { policy: { ...policy, ...declared } }) as System;
}

function editedRaft(text: string, replacement: string): Promise<System> {
  const group = pathToFileURL("tools/bench/protocols/group.mjs").href;
  const file = join(mkdtempSync(join(tmpdir(), "raft-")), "raft.mjs");
  const source = readFileSync(RAFT, "utf8");
  assert(source.includes(text));
  writeFileSync(file, source.replace(text, replacement).replace("./group.mjs", group));
  return systemOf(file).finally(() => rmSync(dirname(file), { recursive: true }));
}

const drawn = (system: System, seed: number, scenario = "protocol-steps"): Plan =>
  preparePlan(loadedScenario(scenario), { seed, system, policy: FILE, invariants: names });

const termOf = (plan: Plan): SequenceFault => plan.faults.find(isSequence) as SequenceFault;

async function firstFailure(system: System, seedCount: number): Promise<Plan> {
  for (let seed = 1; seed <= seedCount; seed++) {
    const { plan, violations } = await run(drawn(system, seed), { system, invariants });
    if (violations.length > 0) return plan;
  }
  assert.fail("no seed failed");
}

const raft = await systemOf(RAFT);

/** Runs one write of a follower with the aimed fault. */
function runAimed(aim: Aim, ...after: Action[]) {
  const actions: Action[] = [
    { do: "pick", on: "follower" },
    atStep(aim),
    { do: "write", on: "target", mode: "background" },
    { do: "await-hits", forMs: 300 },
    ...after,
  ];
  const plan = drawn(raft, 1, "protocol-pairs");
  const faults = [
    {
      ...termOf(plan),
      search: "faults at steps" as const,
      actions: withObservation(actions),
      story: "aimed",
      listLength: 1,
    },
  ];
  return run({ ...plan, faults }, { system: raft, invariants });
}

test("a failed write in one handler shows a node that acknowledges it all the same", async () => {
  const system = await editedRaft('if (end !== "kept") return;\n      saved = state;', "saved = state;");
  const aims = termOf(await firstFailure(system, 150)).actions.filter(({ when }) => when !== undefined);
  expect(aims).toMatchObject([{ do: "disk", when: { event: "writes" } }]);
});

test("a vote that is sent before its sync is found, and the shrunk plan names that step", async () => {
  const vote = 'send(from, "voted", {})';
  const system = await editedRaft(`persist(() => ${vote})`, `persist(() => {}); ${vote}`);
  const { seed } = await firstFailure(system, 300);
  const registry = { systems: [system], invariants };
  const shrunk = await shrink(drawn(system, seed), { registry, candidatesMax: 60 });
  assert(shrunk.kind === "shrunk");
  const term = termOf(shrunk.plan);
  expect(term.actions.find(({ when }) => when !== undefined)).toMatchObject({
    do: "crash",
    on: "actor",
    when: { event: "sends", kinds: ["voted"] },
  });
  expect(term).not.toHaveProperty("stepSearch");
  expect(term).not.toHaveProperty("listLength");
  expect((await run(shrunk.plan, { system: raft, invariants })).violations).toEqual([]);
});

test("each seed of the list hits another step, whichever seed a system runs first", async () => {
  const fresh = await systemOf(RAFT);
  const seeds = Array.from({ length: 12 }, (_, index) => 1 + 20 * index);
  const digests = new Map<number, string>();
  const tested = new Set<string>();
  for (const seed of seeds) {
    const { digest, cases = [], violations } = await run(drawn(raft, seed), { system: raft, invariants });
    expect(violations).toEqual([]);
    digests.set(seed, digest);
    for (const { name, status } of cases) if (status === "tested") tested.add(name);
  }
  expect(tested.size).toBe(seeds.length);
  expect((await run(drawn(fresh, 221), { system: fresh, invariants })).digest).toBe(digests.get(221));
});

test("a fault hits the n-th node that takes its step, and is not tested if there is none", async () => {
  const step: ProtocolStep = { received: "append", does: "write" };
  const second = await runAimed({ fault: "restart", step, number: 2 });
  expect(second.record.machines.filter(({ incarnation }) => incarnation > 1)).toHaveLength(1);
  expect(second.cases).toMatchObject([{ search: "faults at steps", name: "aimed", status: "tested" }]);

  const third = await runAimed({ fault: "restart", step, number: 3 });
  expect(third.record.machines.filter(({ incarnation }) => incarnation > 1)).toEqual([]);
  expect(third.cases).toMatchObject([
    { status: "not tested", reason: expect.stringContaining("no node took the step") },
  ]);
});

test("a fault without a step waits for a kind that a healthy cluster does not show", async () => {
  const casesOf = async (...actions: Action[]) => {
    const waits: Action[] = [atStep({ fault: "lose" }), ...actions, { do: "await-hits", forMs: 2000 }];
    const step: ProtocolStep = { does: "send", sent: "request" };
    return (
      await runAimed({ fault: "repeat", step }, { do: "wait", until: { event: "time", ms: 300 } }, ...waits)
    ).cases;
  };
  expect(await casesOf()).toMatchObject([{ status: "not tested" }]);
  expect(await casesOf({ do: "cut", on: "leader", replaces: true })).toMatchObject([{ status: "tested" }]);
});

test("a policy that keeps its data only in memory, and cannot lose it, gets no crash and no disk fault", async () => {
  const system = await systemOf("tools/bench/protocols/vr.mjs", { supports: { diskLoss: false } });
  const kinds = new Set<string>();
  for (let seed = 1; seed <= 15; seed++) {
    const { behaviour } = await run(drawn(system, seed, "protocol-step-chains"), { system, invariants });
    for (const feature of behaviour.features) if (feature.startsWith("fault/")) kinds.add(feature);
  }
  expect([...kinds].sort()).toEqual(["fault/clog", "fault/partition", "fault/sequence"]);
});
