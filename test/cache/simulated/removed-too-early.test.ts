import { expect, test } from "vitest";
import { removedTooEarly } from "../../../sim/cache/monitors/member-events.ts";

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
    plan,
    nowUs,
    2000,
  );
  expect(found !== null).toBe(isReported);
});
