import { beforeAll, describe, expect, test } from "vitest";
import { invariants } from "../../../sim/cache/invariants/index.ts";
import { renderReruns, renderSteps } from "../../../sim/campaign/report/run/explain-report.ts";
import { explanationOf } from "../../../sim/campaign/report/run/explanation.ts";
import { plainStyle } from "../../../sim/campaign/report/text/style.ts";
import type { Plan } from "../../../sim/engine/contract/plan.ts";
import { explain, type FailureExplanation } from "../../../sim/campaign/explain/explain.ts";
import { cacheSystem } from "../../../sim/cache/cache.ts";
import { describeCacheEvent } from "../../../sim/cache/adapter/cache-words.ts";
import type { System } from "../../../sim/engine/contract/system.ts";
import { planOf } from "../../../sim/engine/registry/registry.ts";
import { toySystem } from "../../support/toy-system.ts";
import * as toy from "../search/toy-harness.ts";

/** A slow link keeps a machine busy with one operation, and the answer to the next is damaged. */
const plan: Plan = {
  format: "cache-sim/plan",
  version: 2,
  scenario: "gray",
  seed: 1,
  system: "cache",
  policy: "naive",
  cluster: { machines: ["n1", "n2", "n3"], replication: 1 },
  network: {
    latency: { kind: "lognormal", medianMs: 2, p99Ms: 15 },
    loss: 0,
    duplicate: 0,
    reorder: 0,
  },
  clients: [{ id: "c2", machine: "n2" }],
  deadlineMs: 1000,
  operations: [
    { id: "c2#6", client: "c2", atMs: 0, f: "get", key: "k1" },
    { id: "c2#7", client: "c2", atMs: 0, f: "set", key: "k2", input: { value: "c2:7" } },
  ],
  faults: [
    { kind: "slow-link", startMs: 0, endMs: 1050, from: "n2", to: "n3", factor: 700 },
    { kind: "corrupt", startMs: 1050, endMs: 1051, share: 0.2, from: "n1", to: "n2" },
  ],
  phases: { healMs: 1051, settleMs: 6051, endMs: 9051 },
  invariants: ["operations-end"],
  choices: {
    "net/n2>n3/delay c2#6 0": 0.5,
    "net/n1>n2/corrupt c2#7 0": 0.9,
    "net/n3>n1/delay c9#1 0": 0.5,
  },
  otherChoices: "mildest",
};

describe("the explanation of a failing plan", () => {
  let explanation: FailureExplanation;
  let text: string;
  let runsDone = 0;
  beforeAll(async () => {
    const registry = { systems: [cacheSystem], invariants };
    const found = await explain(plan, { registry, runs: 4, onProgress: (runs) => (runsDone = runs) });
    if (found === null) throw new Error("the plan passes");
    explanation = found;
    const page = { style: plainStyle, width: 200 };
    text = [
      ...renderSteps(found, null, describeCacheEvent, page),
      ...renderReruns(found, found, describeCacheEvent, page),
    ].join("\n");
  });

  test("lists the pinned random choices that the failure needs, and omits an irrelevant choice", () => {
    const choices = explanation.parts.filter(({ part }) => part === "choice");
    expect(choices.map(({ isNecessary }) => isNecessary)).toEqual([true, true, false]);
    expect(text).toContain("  choice: the 1st message from n2 to n3 (#10) takes 1050.484 ms\n");
    expect(text).toContain("  choice: the 2nd message from n1 to n2 (#18) is damaged\n");
    expect(text.match(/^ {2}choice: /gm)).toHaveLength(2);
    expect(explanationOf(explanation, describeCacheEvent).necessary).toEqual({
      faults: [0, 1],
      operations: [0, 1],
      changes: [],
      others: [
        "choice: the 1st message from n2 to n3 (#10) takes 1050.484 ms",
        "choice: the 2nd message from n1 to n2 (#18) is damaged",
      ],
    });
  });

  test("describes in sentences which nodes an operation reached and which message was corrupted", () => {
    expect(text).toContain(
      "n2 runs out of time for the read of k1: indeterminate (deadline), after reaching n1",
    );
    expect(text).toContain("DAMAGED on the way from n1 to n2 (for the write of A to k2): bit 0 flipped");
  });

  test("reports progress for every rerun", () => {
    const { odds } = explanation.noReturn;
    // The last point is the unchanged run, which is not repeated.
    const redrawn = odds.slice(0, -1).reduce((sum, { runs }) => sum + runs, 0) + explanation.parts.length;
    // Besides those of the curve, the ones within the moment of the jump, 4 a place.
    expect(runsDone + 1).toBeGreaterThan(redrawn);
    expect((runsDone + 1 - redrawn) % 4).toBe(0);
  });

  test("names the deciding random choice, its event, and how to override it", () => {
    const { decision, noReturn } = explanationOf(explanation, describeCacheEvent);
    const send = explanation.jumpEvent;
    expect(send).toMatchObject({ kind: "net.send", machine: "n1", activity: "c2#7" });
    expect(noReturn).toEqual({ atUs: 1_050_008, event: send?.event });
    expect(decision).toContain("with one random choice: whether a message from n1 to n2 is damaged");
    expect(decision).toMatch(/Here the \d+\w+ message from n1 to n2 \(#\d+\) is damaged\./);
    expect(decision).toContain(
      `#${send?.event}: n1 sends to n2 a write acknowledgement (for the write of A to k2)`,
    );
    expect(decision).toMatch(/set "net\/n1>n2\/corrupt c2#7 0" under "choices" .* it was 0\.9\./);
    expect(text).toContain(decision.slice(0, 100));
  });

  test("says so when several random choices cause the failure together, or when no single moment does", () => {
    const { noReturn } = explanation;
    const together = { ...noReturn, jump: noReturn.jump && { ...noReturn.jump, decisive: null } };
    const reported = explanationOf({ ...explanation, noReturn: together }, describeCacheEvent).decision;
    expect(reported).toMatch(
      /with several of the choices of that moment together: net\/n1>n2\/delay c2#7 0; .+ more\.$/,
    );
    const creeping = {
      odds: [10, 20, 30, 40].map((failures) => ({ fromUs: 0, failures, runs: 50 })),
      jump: null,
    };
    expect(explanationOf({ ...explanation, noReturn: creeping }, describeCacheEvent).decision).toBe(
      "No single moment causes the failure: its probability changes gradually.",
    );
  });
});

test("marks every operation as necessary if removing any of them would make the policy waive the violated guarantee", async () => {
  const drawn = planOf(toy, { scenario: toy.toyScenario("toy"), policy: "promising" }, 1);
  const system: System = {
    ...toySystem,
    policies: [{ name: "promising", summary: "", promises: [], promisesUntil: { idle: ["never"] } }],
    hooks: { detours: {}, probes: { idle: "There is little to do." }, crashpoints: {} },
    boot(env, given) {
      if (given.operations.length < drawn.operations.length) env.hooks.sometimes("idle");
      return toySystem.boot(env, given);
    },
  };
  const violation = { invariant: "never", key: null, summary: "broken", operations: [], notes: [] };
  const never = { name: "never", summary: "", check: () => [violation] };
  const found = await explain(
    { ...drawn, system: system.name, invariants: ["never"] },
    { registry: { systems: [system], invariants: [never] }, runs: 1 },
  );
  const needed = found?.parts.filter(({ part, isNecessary }) => part === "operation" && isNecessary);
  expect(needed).toHaveLength(drawn.operations.length);
});
