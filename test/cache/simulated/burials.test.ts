import { createSystemClock } from "@phyxius/clock";
import { expect, test } from "vitest";
import { buriedTooEarly } from "../../../sim/cache/monitors/record-hooks.ts";
import type { SeenNode } from "../../../sim/cache/monitors/cluster-view.ts";
import type { CacheRecord } from "../../../src/index.ts";
import type { Standing } from "../../../src/base/witness.ts";

const REPLICAS = { nodes: ["n1", "n2", "n3"], groups: [[0, 1, 2]] };
const GIVEN_UP: CacheRecord = {
  key: "k",
  version: { counter: 2, node: "n1", incarnation: 5 },
  value: null,
  expireAtMs: 0,
  operation: 0,
};

/** @param voters the replicas that remember enough to vote @param knowing those that take the incarnation of n3 to be over */
function judge(voters: readonly string[], record = GIVEN_UP, knowing: string[] = []): string | null {
  const nodes = REPLICAS.nodes.map((id): SeenNode => {
    const vote = voters.includes(id) ? { epoch: 1, owners: REPLICAS, record: null, forgotten: 0 } : null;
    const insight = {
      voteOn: () => vote,
      standing: () => ({ incarnation: 5 }) as Standing,
      incarnationOf: (node: string) => (node === "n3" && knowing.includes(id) ? 6 : 5),
    };
    return { id, insights: [insight], clock: createSystemClock(), backing: null, isUp: true };
  });
  return buriedTooEarly(
    { nodes: new Map(nodes.map((node) => [node.id, node])) },
    nodes[0] as SeenNode,
    record,
  );
}

test("a value may be given up when a majority of its replicas has lost its memory", () => {
  expect(judge(["n3"])).toBeNull();
  expect(judge([])).toBeNull();
});

test("a value that enough replicas remember must stay", () => {
  expect(judge(["n2", "n3"])).toBe('n1 gave up the value of "k", which n2 and n3 had not lost');
  expect(judge(["n1"])).toBe('n1 gave up the value of "k", though it had all that it needed to vote on it');
});

test("a replica counts as lost once another voter knows that its incarnation is over", () => {
  expect(judge(["n2", "n3"], GIVEN_UP, ["n1", "n2"])).toBeNull();
  expect(judge(["n2", "n3"], GIVEN_UP, ["n1"])).toContain("which n2 and n3 had not lost");
});

test("what clients delete is not given up, nor what is confirmed again", () => {
  const all = REPLICAS.nodes;
  expect(judge(all, { ...GIVEN_UP, operation: 1 })).toBeNull();
  expect(judge(all, { ...GIVEN_UP, changes: [GIVEN_UP.version] })).toBeNull();
  expect(judge(all, { ...GIVEN_UP, version: { ...GIVEN_UP.version, node: "n2" } })).toBeNull();
});

test("a node that gets back what an earlier incarnation gave up gives up nothing", () => {
  const earlier = { ...GIVEN_UP, version: { ...GIVEN_UP.version, incarnation: 4 } };
  expect(judge(["n2", "n3"], earlier)).toBeNull();
});
