import { expect, test } from "vitest";
import type { SeenNode } from "../../../sim/cache/monitors/cluster-view.ts";
import { beginsAnother } from "../../../sim/cache/monitors/member-events.ts";
import type { Standing } from "../../../src/base/witness.ts";

const standing = { epoch: 1 } as Standing;

/** A node that may belong to a cluster. */
function nodeOf(id: string, isUp: boolean, hasJoined: boolean): SeenNode {
  const insights = hasJoined ? [{ standing: () => standing }] : [];
  return { id, insights, isUp, clock: {} as SeenNode["clock"], backing: null };
}

test("a cluster begins only while no other node belongs to one", () => {
  const event = {
    type: "cache.cluster.joined",
    operation: null,
    members: ["n1", "n2"],
    isFounder: true,
  } as const;
  const self = nodeOf("n1", true, true);
  const judge = (other: SeenNode, isFounder = true) =>
    beginsAnother({ nodes: new Map([self, other].map((node) => [node.id, node])) }, self, {
      ...event,
      isFounder,
    });
  expect(judge(nodeOf("n3", true, true))).toBe(
    "n1 begins a cluster of n1, n2, though there is one already, with n3",
  );
  expect(judge(nodeOf("n3", true, true), false)).toBeNull();
  expect(judge(nodeOf("n3", true, false))).toBeNull();
  expect(judge(nodeOf("n3", false, true))).toBeNull();
});
