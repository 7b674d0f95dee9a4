import { expect, test } from "vitest";
import { drawPlan, loadPlan, run } from "../../../sim/cli/entries/index.ts";

const scenario = (faults: object[], more = {}) =>
  ({
    name: "incident",
    story: "A known incident.",
    cluster: { machines: 3, durability: "journal" },
    workload: { clients: 2, operations: 20, keys: 1 },
    faults,
    ...more,
  }) as Parameters<typeof drawPlan>[0];

test("faults with `at` and named machines are the same in every seed", () => {
  const incident = scenario([
    { kind: "pause", at: "1s", lasts: "1s", among: "n2" },
    { kind: "partition", at: "5s", lasts: "2s", sides: ["n1", ["n2", "n3"]] },
    { kind: "partition", at: "8s", lasts: "500ms", sides: ["n1", "n2"] },
    { kind: "partition", at: "9s", lasts: "500ms", from: "n2" },
  ]);
  for (let seed = 1; seed <= 8; seed++)
    expect(drawPlan(incident, { seed }).faults).toEqual([
      { kind: "pause", startMs: 1000, endMs: 2000, machine: "n2" },
      { kind: "partition", startMs: 5000, endMs: 7000, shape: "sides", left: ["n1"], right: ["n2", "n3"] },
      { kind: "partition", startMs: 8000, endMs: 8500, shape: "sides", left: ["n1"], right: ["n2"] },
      { kind: "partition", startMs: 9000, endMs: 9500, shape: "one-way", left: ["n2"], right: ["n1", "n3"] },
    ]);
});

test.each([
  [{ kind: "crash", between: "5s", lasts: "1s" }, 'did you mean "at: 5s"'],
  [{ kind: "crash", at: "50s" }, "raise phases.safety"],
  [{ kind: "crash", at: "9s", lasts: "2s" }, "expected at most 1s"],
  [{ kind: "crash", at: "1s", between: "1s..2s" }, "remove one of the two"],
  [{ kind: "crash", among: "leader", when: { sends: "any" } }, "cannot both aim at the leader"],
  [{ kind: "partition", sides: ["n1", ["n1", "n2"]] }, "n1 is on both sides"],
  [{ kind: "partition", sides: ["n1", "n9"] }, '"n9"'],
  [{ kind: "partition", sides: ["n1", "n2"], shape: "halves" }, "`sides` already says"],
])("the fault %j is rejected with %s", (fault, message) => {
  expect(() => drawPlan(scenario([fault]))).toThrow(message);
});

test("a scenario with the unknown field `policy` is rejected with the suggestion `policies`", () => {
  expect(() => drawPlan(scenario([], { policy: "abd" }))).toThrow('did you mean "policies"');
});

test.each([
  ["multi-paxos", "n2"],
  ["async-primary", "n3"],
])("under %s, `among: leader` hits the first leader %s, and then its successor", async (policy, leader) => {
  const incident = scenario(
    [
      { kind: "crash", at: "3s", lasts: "6s", among: "leader", disk: "kept" },
      { kind: "partition", at: "8s", lasts: "500ms", among: "leader" },
    ],
    { measure: true, cluster: { machines: 3, durability: "journal", leader } },
  );
  const { record } = await run(loadPlan(JSON.stringify(drawPlan(incident, { policy })), "plan.json"));
  expect([...record.crashedAtUs]).toEqual([[`${leader}@1`, 3_000_000]]);
  expect(record.plan.faults.slice(0, 2)).toMatchObject([
    { machine: leader },
    { shape: "isolate-one", right: expect.arrayContaining([leader]) },
  ]);
});
