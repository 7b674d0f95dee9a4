import { readFileSync } from "node:fs";
import { describe, expect, test } from "vitest";
import { registry } from "../../../sim/cli/known.ts";
import { isBeyondLossBudget, LOSSY_NETWORK, steadyLoss } from "../../../sim/engine/run/loss-budget.ts";
import type { Plan } from "../../../sim/engine/contract/plan.ts";
import { run } from "../../../sim/engine/run/run.ts";
import { planGiven } from "../../../sim/engine/registry/given-plan.ts";
import { optionsFor } from "../../../sim/engine/registry/registry.ts";
import { reasonOf } from "../../../sim/engine/registry/expected-violations.ts";
import { defined } from "../../support/defined.ts";

/**
 * Two messages by which copies would have become equal are lost by hand, after a primary was taken for gone
 * since one ping was not answered.
 */
const plan: Plan = planGiven(
  JSON.parse(readFileSync(new URL("slow-to-converge.plan.json", import.meta.url), "utf8")),
);
const losing = (loss: number): Plan => ({ ...plan, network: { ...plan.network, loss } });

describe("the steady loss of a network", () => {
  const latency = { kind: "constant", ms: 1 } as const;
  const usual = { latency, loss: 0.02, duplicate: 0, reorder: 0 };

  test("equals the loss rate of its worst link, counting corrupted messages as lost", () => {
    expect(steadyLoss({ network: usual })).toBeCloseTo(0.02, 12);
    expect(steadyLoss({ network: { ...usual, crossZone: { loss: 0.1 } } })).toBeCloseTo(0.1, 12);
    const links = [{ from: "n1", to: "n2", loss: 0.3 }];
    expect(steadyLoss({ network: { ...usual, links } })).toBeCloseTo(0.3, 12);
    expect(steadyLoss({ network: { ...usual, corrupt: 0.5 } })).toBeCloseTo(0.51, 12);
  });

  test("is more than a policy tolerates only if the policy declares a lower maximum loss rate", () => {
    const card = { name: "p", summary: "", promises: [] };
    expect(isBeyondLossBudget({ network: usual }, { ...card, faultBudget: { lossMax: 0.02 } })).toBe(false);
    expect(isBeyondLossBudget({ network: usual }, { ...card, faultBudget: { lossMax: 0.01 } })).toBe(true);
    expect(isBeyondLossBudget({ network: { ...usual, loss: 1 } }, card)).toBe(false);
    expect(isBeyondLossBudget({ network: usual }, undefined)).toBe(false);
  });
});

describe("replicas that do not converge in time", () => {
  test("are a failure if message loss is within the policy's budget", async () => {
    const { violations } = await run(losing(0.02), optionsFor(registry, plan));
    expect(violations).toMatchObject([{ invariant: "replicas-converge", key: "k12" }]);
    expect(defined(violations[0]).endedBy).toBeUndefined();
  });

  test("are excused, with a reason, if message loss exceeds the policy's budget", async () => {
    const lossy = losing(0.1);
    const { violations } = await run(lossy, optionsFor(registry, plan));
    expect(violations).toMatchObject([{ invariant: "replicas-converge", endedBy: LOSSY_NETWORK }]);
    const reason = reasonOf(registry, lossy, false);
    expect(violations.map(reason)).toEqual([
      "the policy guarantees this only if at most 2 % of messages are lost for good, and here it is 10 %",
    ]);
    expect(reasonOf(registry, lossy, true)(violations[0] as (typeof violations)[number])).toBeNull();
  });
});
