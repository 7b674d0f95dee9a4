import { expect, test } from "vitest";
import { removedTooEarly } from "../../../sim/cache/monitors/member-events.ts";
import { cachePlan } from "../../support/cache-plan.ts";

type Arguments = Parameters<typeof removedTooEarly>;

test.each([
  ["accepts the replacement of a crashed member", "multi-paxos", false, ["n1", "n2", "n3"], false],
  ["reports the replacement of a healthy member", "multi-paxos", true, ["n1", "n2", "n3"], true],
  ["reports an early replacement under another policy", "paxos", false, ["n1", "n2", "n3"], true],
  ["reports an early removal from a larger cluster", "multi-paxos", false, ["n1", "n2", "n3", "s1"], true],
])("removedTooEarly %s", (_, policy, isUp, previous, isReported) => {
  const nowUs = 5_000_000;
  const view = { nodes: new Map([["n3", { isUp }]]), endedUs: new Map(isUp ? [] : [["n3", nowUs - 1000]]) };
  const event = { members: ["n1", "n2", "s1"], previous };
  const plan = { policy, faults: [], cluster: { machines: ["n1", "n2", "n3", "s1"], replication: 3 } };
  const found = removedTooEarly(
    view as unknown as Arguments[0],
    event as unknown as Arguments[1],
    cachePlan(plan),
    nowUs,
    2000,
  );
  expect(found !== null).toBe(isReported);
});

test("removedTooEarly accepts the replacement of a running member only once a partition may be kept", () => {
  const view = { nodes: new Map([["n3", { isUp: true }]]), endedUs: new Map() } as unknown as Arguments[0];
  const event = { members: ["n1", "n2", "s1"], previous: ["n1", "n2", "n3"] } as unknown as Arguments[1];
  function problemAt(nowMs: number, kind: string): string | null {
    const faults = [{ kind, startMs: 0, endMs: 100 }] as Arguments[2]["faults"];
    const plan = cachePlan({ policy: "multi-paxos", faults, progress: { keepMs: 4000, limitMs: 9000 } });
    return removedTooEarly(view, event, plan, nowMs * 1000, 2000);
  }
  expect(problemAt(7000, "partition")).toBeNull();
  expect(problemAt(3900, "partition")).toContain("n3 was removed");
  expect(problemAt(7000, "crash")).toContain("n3 was removed");
});
