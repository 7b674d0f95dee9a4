import { createSystemClock } from "@phyxius/clock";
import { expect, test } from "vitest";
import type { SeenNode } from "../../../sim/cache/monitors/cluster-view.ts";
import { decidedTwice } from "../../../sim/cache/monitors/decisions.ts";
import type { Configuration } from "../../../src/base/configuration.ts";

function configuration(epoch: number, ...ids: readonly string[]): Configuration {
  return { epoch, members: ids.map((id) => ({ id, zone: null })), previous: null };
}

function node(id: string, held: Configuration, isUp = true): SeenNode {
  const members = () => ({ configuration: held, ownersOf: () => [] });
  return { id, insights: [{ members }], clock: createSystemClock(), backing: null, isUp };
}

test("two running nodes with different member lists for the same epoch are reported", () => {
  const self = node("a", configuration(3, "a", "b"));
  const judge = (other: SeenNode) =>
    decidedTwice({ nodes: new Map([self, other].map((n) => [n.id, n])) }, self);
  expect(judge(node("b", configuration(3, "a", "b")))).toBeNull();
  expect(judge(node("b", configuration(2, "b", "c")))).toBeNull();
  expect(judge(node("b", configuration(3, "b", "c"), false))).toBeNull();
  expect(judge(node("b", configuration(3, "b", "c")))).toBe(
    "in epoch 3, the members are a, b for a, and b, c for b",
  );
});
