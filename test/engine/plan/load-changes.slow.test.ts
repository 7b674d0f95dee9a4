import { describe, expect, test } from "vitest";
import { drawPlan } from "../../../sim/engine/plan/draw/draw-plan.ts";
import { checkPlan } from "../../../sim/engine/plan/load/load-plan-check.ts";
import { renderProblem } from "../../../sim/engine/plan/load/load-problem.ts";
import { loadScenario } from "../../../sim/engine/plan/load/load-scenario.ts";
import { membersAtFirst, membersAtLast } from "../../../sim/engine/contract/members.ts";
import type { Plan } from "../../../sim/engine/contract/plan.ts";
import type { TraceEvent } from "../../../sim/engine/kernel/trace-sink.ts";
import { changesText } from "../../../sim/campaign/report/run/plan-summary.ts";
import { replayCache } from "../../support/cache-plan.ts";
import { known as names } from "./known-names.ts";
import { plainCache } from "../../support/plain-cache.ts";
import { defined } from "../../support/defined.ts";

const messages = ["pull", "vote"];
const known = { ...names, steps: { sends: messages, receives: messages, reaches: [] } };
const system = { ...plainCache, messages };

const HEAD = "name: x\nstory: y\ncluster: { machines: 4, spares: 2, replication: 3 }\n";

function load(text: string) {
  return loadScenario(`${HEAD}${text}`, "s.yaml", known);
}

function planOf(text: string): Plan {
  const loaded = load(text);
  if (!loaded.ok) throw new Error(loaded.problems.map(renderProblem).join("\n"));
  return drawPlan(loaded.value, { seed: 3, system, policy: "abd", invariants: ["linearizable"] });
}

function callTimes(events: readonly TraceEvent[]): number[] {
  return events.filter(({ kind }) => kind === "operator.call").map(({ timeUs }) => timeUs);
}

describe("membership changes in a scenario", () => {
  test("appear in the plan in order, and the final reads go to the final members", () => {
    const plan = planOf(
      "changes:\n  - { add: [s1], at: 4s..5s }\n  - { drain: [n2, n3], at: 1s..2s, add: [s2] }\n",
    );
    const [first, second] = plan.changes ?? [];
    expect(first?.atMs).toBeGreaterThanOrEqual(4000);
    // Not before the one that it follows.
    expect(second?.atMs).toBe(defined(first).atMs);
    expect(plan.cluster.spares).toEqual(["s1", "s2"]);
    expect(membersAtFirst(plan)).toEqual(["n1", "n2", "n3", "n4"]);
    expect(membersAtLast(plan)).toEqual(["n1", "n4", "s1", "s2"]);
    const auditors = plan.clients.filter(({ id }) => id.startsWith("audit-"));
    expect(auditors.map(({ machine }) => machine)).toEqual(["n1", "n4", "s1", "s2"]);
    expect(checkPlan(plan, { ...known, systems: ["cache"] })).toEqual([]);
  });

  test("start before the previous change has finished when marked with `meanwhile`", async () => {
    const plan = planOf("changes:\n  - { add: [s1], at: 2s }\n  - { add: [s2], meanwhile: 1ms..9ms }\n");
    const [first, second] = plan.changes ?? [];
    expect(second).toMatchObject({ meanwhile: true, add: ["s2"] });
    expect(second?.atMs).toSatisfy((ms: number) => ms > 2000 && ms <= 2009);
    expect(first).toEqual({ atMs: 2000, asks: expect.any(String), add: ["s1"] });
    expect(
      planOf("changes:\n  - { add: [s1], at: 10s }\n  - { add: [s2], meanwhile: 1s }\n").changes?.[1]?.atMs,
    ).toBe(10_000);

    const { events } = await replayCache(plan);
    const calls = events.filter(({ kind }) => kind.startsWith("operator."));
    expect(calls.slice(0, 2).map(({ kind }) => kind)).toEqual(["operator.call", "operator.call"]);
    expect(calls.filter(({ data }) => (data as { isDone?: boolean }).isDone)).toHaveLength(2);
  });

  test("start when a given message is sent, and an overlapping change is timed from that moment", async () => {
    const plan = planOf(
      "changes:\n  - { add: [s1], at: 2s }\n" +
        "  - { add: [s2], meanwhile: 0ms, when: { sends: pull, number: 1, within: 2s } }\n" +
        "  - { drain: [n4], meanwhile: 5ms }\n",
    );
    expect(plan.changes?.[1]?.when).toEqual({ sends: ["pull"], number: 1, withinMs: 2000 });
    expect(changesText(plan.changes ?? [])[1]).toContain(
      "once any machine has sent pull, or else after 2000 ms",
    );

    const { events } = await replayCache(plan);
    const pull = events.find(
      ({ kind, timeUs, data }) =>
        kind === "net.send" && timeUs > 2_000_000 && JSON.stringify(data).includes('"pull"'),
    );
    const atUs = pull?.timeUs ?? Number.NaN;
    expect(callTimes(events).slice(0, 3)).toEqual([2_000_000, atUs, atUs + 5000]);
  });

  test("start anyway, within the safety phase, if their trigger does not occur in time", async () => {
    const when = "when: { sends: vote, within: 2s }";
    for (const [at, expectedUs] of [
      ["1s", 3_000_000],
      ["9s", 10_000_000],
    ] as const) {
      const { events } = await replayCache(planOf(`changes: [{ add: [s1], at: ${at}, ${when} }]\n`));
      expect(callTimes(events)).toEqual([expectedUs]);
    }
  });

  test("are rejected with an unknown trigger or with two triggers", () => {
    const loaded = load("changes: [{ add: [s1], when: { sends: pul } }]\n");
    expect(loaded.ok ? "" : loaded.problems.map(renderProblem).join()).toMatch(/"pul".*"pull"/s);
    const when = { sends: ["pull"], receives: ["pull"], number: 1, withinMs: 5 };
    const plan = { ...planOf(""), changes: [{ atMs: 0, add: ["s1"], when }] };
    expect(checkPlan(plan, { ...known, systems: ["cache"] }).map(({ message }) => message)).toEqual([
      "has sends and receives: a change waits for one step, so keep one",
    ]);
  });

  test("with a give-up time are abandoned after that time, unless that could leave too few members", async () => {
    const givesUp = "givesUp: { after: 1ms..1500us }";
    const plan = planOf(`changes:\n  - { drain: [n2], at: 2s, ${givesUp} }\n  - { add: [s1], ${givesUp} }\n`);
    expect(plan.changes?.map(({ givesUpMs }) => givesUpMs)).toEqual([1, 1]);
    const { events, outcome } = await replayCache(plan);
    const answers = events.filter(({ kind }) => kind === "operator.return").map(({ data }) => data);
    // Nobody decides on a change in so short a time, and nobody asks again.
    expect(answers).toMatchObject([{ isDone: false }, { isDone: false }]);
    expect(outcome.violations).toEqual([]);

    const needed = planOf(`changes:\n  - { add: [s1], ${givesUp} }\n  - { drain: [n1, n2] }\n`);
    expect(defined(needed.changes?.[0])).not.toHaveProperty("givesUpMs");
    const [first, ...others] = needed.changes ?? [];
    const unsure = { ...needed, changes: [{ atMs: 1, ...first, givesUpMs: 1 }, ...others] };
    expect(checkPlan(unsure, { ...known, systems: ["cache"] }).map(({ message }) => message)).toEqual([
      "leave 2 members for a replication of 3 if the changes that the operator abandons never happen",
    ]);
  });

  test("that briefly leave fewer members than the replication factor are accepted only with node discovery", () => {
    const finding = "transport: connections, discovery: true";
    const problemsOf = (cluster: string, changes: string): readonly string[] => {
      const text = `name: x\nstory: y\ncluster: { machines: 3${cluster} }\nchanges: ${changes}\n`;
      const loaded = loadScenario(text, "s.yaml", known);
      return loaded.ok ? [] : loaded.problems.map(({ message }) => message);
    };
    const isRefused = [expect.stringMatching(/^leaves \d members for a replication of 3/)];
    expect(problemsOf(`, ${finding}`, "[{ drain: [n3] }, { add: [n3] }]")).toEqual([]);
    expect(problemsOf(`, ${finding}`, "[{ drain: [n3] }]")).toEqual(isRefused);
    expect(problemsOf(`, ${finding}`, "[{ drain: [n2, n3] }, { add: [n2, n3] }]")).toEqual(isRefused);
    expect(problemsOf("", "[{ drain: [n3] }, { add: [n3] }]")).toEqual(isRefused);
  });

  test("are rejected under node discovery if they remove a majority at once, or all initial members", () => {
    const problemsOf = (changes: string): readonly string[] => {
      const cluster = "{ machines: 3, spares: 3, transport: connections, discovery: true }";
      const loaded = loadScenario(
        `name: x\nstory: y\ncluster: ${cluster}\nchanges: ${changes}\n`,
        "s.yaml",
        known,
      );
      return loaded.ok ? [] : loaded.problems.map(({ message }) => message);
    };
    expect(problemsOf("[{ add: [s1, s2] }, { remove: [n1], drain: [n2] }]")).toEqual([]);
    expect(problemsOf("[{ add: [s1, s2], drain: [n1, n2] }]")).toEqual([
      expect.stringContaining("before new ones have joined"),
    ]);
    expect(problemsOf("[{ add: [s1, s2], remove: [n1, n2] }]")).toEqual([
      expect.stringContaining("remove at most 1"),
    ]);
    expect(problemsOf("[{ add: [s1, s2, s3] }, { drain: [n1, n2, n3] }]")).toEqual([
      expect.stringContaining("let one of them stay"),
    ]);
    expect(problemsOf("[{ add: [s1] }, { remove: [s1] }]")).toEqual([]);
    expect(problemsOf("[{ add: [s1] }, { remove: [s1], meanwhile: 5ms }]")).toEqual([
      expect.stringContaining('"s1" cannot join and leave in overlapping changes'),
    ]);
  });

  test("add no changes field to the plan if there are none", () => {
    const plan = planOf("");
    expect("changes" in plan).toBe(false);
  });

  test.each([
    ["{ add: [n1] }", /changes\[0\]\.add\[0\].*"n1" is a member by then/],
    ["{ drain: [s1] }", /changes\[0\]\.drain\[0\].*"s1" is no member by then/],
    ["{ add: [s9] }", /changes\[0\]\.add\[0\].*expected .*got "s9"/],
    ["{ remove: [n1, n2] }", /changes\[0\].*leaves 2 members for a replication of 3/],
    ["{ add: [s1], meanwhile: 1ms }", /changes\[0\]\.meanwhile.*there is no previous change/],
    ["{ at: 1s }", /changes\[0\].*names no machine/],
    ["{ add: [s1], at: 9s..11s }", /changes\[0\]\.at.*within the safety phase \(10s\)/],
  ])("are rejected, with the line number, for %s", (change, message) => {
    const loaded = load(`changes:\n  - ${change}\n`);
    if (loaded.ok) throw new Error("it was taken");
    const texts = loaded.problems.map(renderProblem).map((text) => text.replaceAll("\n", " "));
    expect(texts.join(" ")).toMatch(message);
    expect(texts[0]).toMatch(/^s\.yaml:5:/);
  });
});
