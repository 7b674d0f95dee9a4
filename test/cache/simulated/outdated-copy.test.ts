import { expect, test } from "vitest";
import type { SeenNode } from "../../../sim/cache/monitors/cluster-view.ts";
import { copiesOutdated } from "../../../sim/cache/monitors/leases.ts";

const version = (counter: number) => ({ counter, node: "n2", incarnation: 1 });

function holder(replicas: readonly string[]): SeenNode {
  const vote = { owners: { nodes: replicas }, record: { version: version(2) } };
  return { id: "n1", insights: [{ voteOn: () => vote }] } as unknown as SeenNode;
}

test("a replica makes no near copy of a version that it has replaced", () => {
  expect(copiesOutdated(holder(["n1"]), "k", version(1))).toBe(
    'n1 made a near copy of 1.n2@1 of "k", though it held 2.n2@1',
  );
  expect(copiesOutdated(holder(["n1"]), "k", version(2))).toBeNull();
  expect(copiesOutdated(holder(["n2"]), "k", version(1))).toBeNull();
});
