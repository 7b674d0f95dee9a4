/**
 * Takes every effect and every trigger through a scenario file, a run, the reports and shrinking. The fields
 * of an action are derived from its schema, so a new entry of either table is tested without a change here.
 */
import { assert, describe, expect, test } from "vitest";
import type { z } from "zod";
import { cacheSystem } from "../../../sim/cache/cache.ts";
import { knownInvariants } from "../../../sim/cache/invariants/index.ts";
import { pageFaults } from "../../../sim/campaign/report/html/page-faults.ts";
import { renderPlan } from "../../../sim/campaign/report/run/plan-summary.ts";
import { plainPage } from "../../../sim/campaign/report/text/page.ts";
import { knownNames } from "../../../sim/cli/known.ts";
import { untestedIn } from "../../../sim/engine/check/untested.ts";
import type { Plan } from "../../../sim/engine/contract/plan.ts";
import type { System } from "../../../sim/engine/contract/system.ts";
import { loadPlan } from "../../../sim/engine/plan/load/load-plan.ts";
import { renderProblem } from "../../../sim/engine/plan/load/load-problem.ts";
import { loadScenario } from "../../../sim/engine/plan/load/load-scenario.ts";
import { preparePlan } from "../../../sim/engine/registry/prepare-plan.ts";
import { performedAction } from "../../../sim/engine/run/actions/performed-actions.ts";
import { shrink } from "../../../sim/engine/shrink/shrink.ts";
import { replay } from "../../../sim/engine/trace/replay.ts";
import { type Action, disturbs, effectOf, EFFECTS } from "../../../sim/engine/world/actions/index.ts";
import { FAULT_EFFECTS } from "../../../sim/engine/world/actions/short-forms.ts";
import { TRIGGERS } from "../../../sim/engine/world/actions/triggers/index.ts";
import { isSequence } from "../../../sim/engine/world/faults/sequence.ts";
import { repeatedDelete } from "../../support/repeated-delete.ts";

const names = ["linearizable", "operations-end"];
const invariants = knownInvariants.filter(({ name }) => names.includes(name));
const SOON = { event: "time", ms: 40 };

/** Gives each required field the first value that fits. */
function exampleOf(schema: z.ZodObject): Record<string, unknown> {
  const fields = Object.entries<z.ZodType>(schema.shape).filter(
    ([, each]) => !each.safeParse(undefined).success,
  );
  return Object.fromEntries(
    fields.map(([name, field]) => {
      const { options = [], value } = field as { options?: unknown[]; value?: unknown };
      return [name, [value, options[0], "peer", 1, SOON].find((each) => field.safeParse(each).success)];
    }),
  );
}

function actionOf({ name, schema }: (typeof EFFECTS)[number]): object {
  const needsMessage = "onMessages" in effectOf({ do: name });
  return { ...exampleOf(schema), ...(needsMessage && { when: { event: "sends" } }) };
}

function loadWith(fault: object) {
  const scenario = {
    name: "actions",
    story: "One action.",
    cluster: { machines: 3, replication: 3, durability: "journal" },
    workload: { clients: 1, operations: 4, keys: 1, think: "20ms", mix: { set: 1 } },
    faults: [fault],
    swarm: false,
    budget: { clockSkew: "100ms" },
    phases: { safety: "30s", quorum: "100ms", settle: "100ms" },
  };
  return loadScenario(JSON.stringify(scenario), "actions.yaml", knownNames);
}

function planWith(fault: object, policy = "multi-paxos", system: System = cacheSystem): Plan {
  const loaded = loadWith(fault);
  assert(loaded.ok, loaded.ok ? "" : loaded.problems.map(renderProblem).join("\n"));
  return preparePlan(loaded.value, { seed: 1, system, policy, invariants: names });
}

const sequenceOf = (...actions: object[]) => ({ kind: "sequence", wait: "3s", actions });

/** Runs a correct policy from the saved plan, which must pass and get a readable report. */
async function runCorrectPolicy(fault: object) {
  const loaded = loadPlan(JSON.stringify(planWith(fault)), "actions.plan.json", knownNames);
  assert(loaded.ok, loaded.ok ? "" : loaded.problems.map(renderProblem).join("\n"));
  const { outcome, events } = await replay(loaded.value, { system: cacheSystem, invariants });
  expect(outcome.violations).toEqual([]);
  const summaries = [undefined, { ...outcome.record, events }].map((ran) =>
    renderPlan(loaded.value, plainPage, ran),
  );
  expect(summaries.flat().join("\n")).not.toMatch(/undefined|NaN|\[object/);
  const started = events.filter(({ kind }) => kind === "fault.start");
  expect(events.filter(({ kind }) => kind === "fault.stop")).toHaveLength(started.length);
  return { outcome, events, kinds: started.map(({ data }) => Object(data).kind as string) };
}

/** This policy acknowledges a write at once, so another node serves an old value, whatever came before. */
async function shrunkAfter(action: object): Promise<Action[]> {
  const { system } = repeatedDelete();
  const failing = [
    { do: "pick", on: "elected" },
    { do: "write", on: "leader", mode: "tried" },
    { do: "read", on: "peer", mode: "tried" },
  ];
  const drawn = planWith(sequenceOf(action, { do: "heal" }, ...failing), "repeating", system);
  const plan = { ...drawn, operations: [], invariants: ["linearizable"] };
  const shrunk = await shrink(plan, { registry: { systems: [system], invariants }, candidatesMax: 40 });
  assert(shrunk.kind === "shrunk");
  return shrunk.plan.faults.filter(isSequence).flatMap(({ actions }) => actions);
}

describe.each(EFFECTS)("the effect $name", (definition) => {
  const action = actionOf(definition);
  const effect = effectOf({ do: definition.name });

  test("runs from a scenario, ends, and appears in the reports", async () => {
    const { outcome, events, kinds } = await runCorrectPolicy(
      sequenceOf(action, { do: "write", on: "leader" }, { do: "heal" }),
    );
    expect(events.map((event) => performedAction(event)?.action)).toContain(2);
    if ("faults" in effect || effect.crashes)
      expect(kinds.filter((kind) => kind !== "sequence")).not.toEqual([]);
    expect(pageFaults(outcome.plan, events).map(({ kind }) => kind)).toEqual(
      disturbs(effect) ? [definition.name] : [],
    );
  });

  test("is removed by shrinking if the failure does not need it", async () => {
    const actions = await shrunkAfter(action);
    // An effect that sends operations may take the place of the write or the read.
    expect(actions.length).toBeLessThanOrEqual(2);
    expect(actions.filter((each) => disturbs(effectOf(each)))).toEqual([]);
  });

  test.runIf("on" in action)("is rejected with a misspelt role", () => {
    const loaded = loadWith(sequenceOf({ ...action, on: "leadre" }));
    assert(!loaded.ok);
    expect(loaded.problems.map(renderProblem).join()).toMatch(/"leadre" is neither a role.*leader/);
  });

  test.runIf(definition.isAimable)("is offered to the search of aimed faults", () => {
    expect(FAULT_EFFECTS).toContain(definition.name);
  });
});

describe.each(TRIGGERS)("the trigger $event", ({ schema }) => {
  const trigger = exampleOf(schema);
  const lag = { do: "lag", on: "other", ms: 1 };
  /** Makes every trigger happen. */
  const turmoil = [
    { do: "write", on: "peer" },
    { do: "disk", on: "peer", fault: "slow-disk" },
    { do: "write", on: "leader", mode: "background" },
    { do: "wait", until: SOON },
    { do: "end", faults: "disk" },
    { do: "cut", on: "leader" },
    { do: "await-leader" },
    { do: "restart", on: "leader" },
    { do: "write", on: "healthy" },
    { do: "wait", until: SOON },
  ];

  test("starts one effect and ends another", async () => {
    const { events } = await runCorrectPolicy(
      sequenceOf(
        { do: "observe", ms: 40 },
        { ...lag, when: trigger },
        { do: "clock", on: "other", error: "fast", until: trigger },
        ...turmoil,
        { do: "heal" },
      ),
    );
    const first = (kind: string, fault: string): number =>
      events.findIndex((event) => event.kind === kind && Object(event.data).kind === fault);
    const healing = events.findLastIndex((event) => performedAction(event) !== null);
    for (const index of [first("fault.start", "slow-link"), first("fault.stop", "clock-drift")]) {
      expect(index).toBeGreaterThan(0);
      expect(index).toBeLessThan(healing);
    }
  });

  test("is removed by shrinking together with its action", async () => {
    expect(await shrunkAfter({ ...lag, when: trigger })).not.toContainEqual(
      expect.objectContaining({ do: "lag" }),
    );
  });
});

test.each(FAULT_EFFECTS)(
  "an aimed fault with the effect %s hits a policy, unless it needs a program",
  async (effect) => {
    const { kinds } = await runCorrectPolicy({
      kind: "aimed",
      effect,
      target: "random",
      at: "0s",
      lasts: "300ms",
      each: "20ms",
    });
    expect(kinds.includes("aimed")).toBe(!["repeat", "fail", "deadlock"].includes(effect));
  },
);

test.each([
  ["no-such-kind", 1],
  [undefined, 0],
])("a sequence whose only fault waits for the message %s has %i missed faults", async (kind, missedCount) => {
  const when = { event: "sends", ...(kind && { kinds: [kind] }) };
  const { outcome } = await runCorrectPolicy(sequenceOf({ do: "lose", when }, { do: "write", on: "peer" }));
  expect(outcome.record.missedFaults ?? []).toHaveLength(missedCount);
});

test.each([
  [{ do: "require", that: "leader-moves" }, "no new leader was elected"],
  [{ do: "change", on: "leader" }, "no membership change was left"],
  [{ do: "cut", on: "leader", from: "target" }, "one node had both ends of the link to be cut"],
  [{ do: "wait", until: { event: "time", ms: 31_000 } }, "the safety phase ended first"],
  [{ do: "lose", when: { event: "sends", kinds: ["no-such-kind"] } }, undefined],
])("a stated sequence with %j is not tested for the reason: %s", async (action, reason) => {
  const { outcome } = await runCorrectPolicy(sequenceOf({ do: "lag", on: "peer", ms: 1 }, action));
  expect(untestedIn(outcome.record)?.summary).toBe(
    reason && `The sequence was not tested, because ${reason}`,
  );
});
