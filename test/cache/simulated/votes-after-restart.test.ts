import { createSystemClock } from "@phyxius/clock";
import { expect, test } from "vitest";
import { ClusterView, type SeenNode } from "../../../sim/cache/monitors/cluster-view.ts";
import { votesTooEarly } from "../../../sim/cache/monitors/missed-write.ts";
import type { CacheRecord } from "../../../src/index.ts";

const RECORD: CacheRecord = {
  key: "k",
  version: { counter: 2, node: "n1", incarnation: 1 },
  value: '"a"',
  expireAtMs: 1000,
  operation: 2,
};

function replica(id: string, held: CacheRecord | null, emptiedUs?: number): SeenNode {
  const owners = { nodes: ["n1", "n2", "n3"], groups: [[0, 1, 2]] };
  const insight = {
    voteOn: () => ({ epoch: 1, owners, record: held, forgotten: 0 }),
    heldOf: () => held ?? undefined,
  };
  const emptied = emptiedUs === undefined ? undefined : { atUs: emptiedUs, epoch: 1 };
  return { id, insights: [insight], clock: createSystemClock(), backing: null, isUp: true, emptied };
}

test.each([
  { name: "without an earlier write", held: null, emptiedUs: 20, isTooEarly: true },
  { name: "with the earlier write", held: RECORD, emptiedUs: 20, isTooEarly: false },
  { name: "without a write acknowledged after its restart", held: null, emptiedUs: 5, isTooEarly: false },
])(
  "a node that lost its memory and votes $name is reported: $isTooEarly",
  ({ held, emptiedUs, isTooEarly }) => {
    const nodes = [replica("n1", RECORD), replica("n2", RECORD), replica("n3", held, emptiedUs)];
    const view = Object.assign(new ClusterView(), {
      nodes: new Map(nodes.map((node) => [node.id, node])),
      confirmed: new Map([["k", { record: RECORD, atUs: 10 }]]),
    });
    expect(votesTooEarly(view, "k") !== null).toBe(isTooEarly);
  },
);

test.each([
  { name: "an old replica", old: [0, 1, 2], isTooEarly: true },
  { name: "a new replica", old: [0, 1, 3], isTooEarly: false },
])(
  "during a membership change, voting without a key's data is a violation only if the node was already its replica: $name",
  ({ old, isTooEarly }) => {
    const owners = { nodes: ["n1", "n2", "n3", "n4"], groups: [old, [1, 2, 3]] };
    const voteOn = () => ({ epoch: 2, owners, record: null, forgotten: 0 });
    const emptied = { ...replica("n3", null, 20), insights: [{ voteOn }] };
    const nodes = [replica("n1", RECORD), replica("n2", RECORD), emptied, replica("n4", null)];
    const view = Object.assign(new ClusterView(), {
      nodes: new Map(nodes.map((node) => [node.id, node])),
      confirmed: new Map([["k", { record: RECORD, atUs: 10 }]]),
    });
    expect(votesTooEarly(view, "k") !== null).toBe(isTooEarly);
  },
);
