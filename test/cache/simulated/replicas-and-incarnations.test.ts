import { createSystemClock } from "@phyxius/clock";
import { expect, test } from "vitest";
import { createView, type SeenNode } from "../../../sim/cache/monitors/cluster-view.ts";
import { votesTooEarly } from "../../../sim/cache/monitors/missed-write.ts";
import { createPlacementWatch } from "../../../sim/cache/monitors/placement-watch.ts";
import { readyTooEarly } from "../../../sim/cache/monitors/member-events.ts";
import type { CacheRecord } from "../../../src/index.ts";
import { countUnreported } from "../../../src/replication/membership/incarnations.ts";
import { createConfiguredPlacement } from "../../../src/replication/membership/placement.ts";
import { createInitialState } from "../../../src/base/state.ts";

const ZONES = new Map([
  ["n1", "a"],
  ["n2", "a"],
  ["n3", "a"],
  ["n4", "b"],
]);

/** What a node knows that finds the replicas by `ownersOf`, or as the cache does. */
function known(
  ids: readonly string[],
  epoch = 1,
  replicasOf?: (key: string) => readonly string[],
  zones: ReadonlyMap<string, string> = new Map(),
) {
  const members = ids.map((id) => ({ id, zone: zones.get(id) ?? null }));
  const configuration = { epoch, members, previous: null };
  const placement = createConfiguredPlacement(configuration, 3);
  return { configuration, ownersOf: replicasOf ?? ((key: string) => placement.ownersOf(key)) };
}

test("the replicas that the cache finds are right for any members", () => {
  const machines = ["n1", "n2", "n3", "n4", "n5", "n6", "n7", "s1", "s2"];
  const { judge } = createPlacementWatch(3, new Map());
  const problems = Array.from({ length: 2 ** machines.length }, (_, bits) => {
    const members = machines.filter((_name, place) => (bits >> place) % 2 === 1);
    return members.length < 3 ? null : judge("n1", known(members, bits));
  });
  expect(problems.filter((problem) => problem !== null)).toEqual([]);
  expect(
    createPlacementWatch(3, ZONES).judge("n1", known([...ZONES.keys()], 1, undefined, ZONES)),
  ).toBeNull();
});

test("a node that asks only the new replicas while members change is noticed", () => {
  const { judge } = createPlacementWatch(3, new Map());
  const [before, after] = [known(["n1", "n2", "n3"]), known(["n1", "n2", "n3", "n4"], 2)];
  const configuration = { ...after.configuration, previous: before.configuration.members };
  const joint = createConfiguredPlacement(configuration, 3);
  expect(judge("n1", before)).toBeNull();
  expect(judge("n1", { configuration, ownersOf: (key) => joint.quorumsOf(key).nodes })).toBeNull();
  expect(judge("n2", { ...after, configuration })).toMatch(
    /^members change in epoch 2, and n2 no longer asks n[123] /,
  );
});

test("wrong replicas are noticed", () => {
  const four = ["n1", "n2", "n3", "n4"];
  const { judge } = createPlacementWatch(3, new Map());
  expect(
    judge(
      "n1",
      known(four.slice(0, 3), 1, () => ["n1", "n2", "n3"]),
    ),
  ).toContain("n2 is the first owner");

  const moving = createPlacementWatch(3, new Map());
  moving.judge("n1", known(four));
  const turned = known(four, 3).ownersOf;
  const others = (key: string) => four.filter((id) => id !== turned(key)[0]);
  expect(moving.judge("n1", known(four, 3, others))).toMatch(/moved from|first owner/);
  expect(moving.judge("n2", known(four, 1, others))).toContain("n2 finds other owners");

  const zoned = createPlacementWatch(3, ZONES);
  expect(zoned.judge("n1", known(four))).toContain("n1 counts as in the zone null");
  expect(
    zoned.judge(
      "n1",
      known(four, 3, () => ["n1", "n2", "n3"], ZONES),
    ),
  ).toContain("fewer zones");
});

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
  { name: "without what the others hold", held: null, emptiedUs: 20, isTooEarly: true },
  { name: "with it", held: RECORD, emptiedUs: 20, isTooEarly: false },
  { name: "without what was confirmed later", held: null, emptiedUs: 5, isTooEarly: false },
])("a node that lost its memory votes $name", ({ held, emptiedUs, isTooEarly }) => {
  const nodes = [replica("n1", RECORD), replica("n2", RECORD), replica("n3", held, emptiedUs)];
  const view = {
    ...createView(),
    nodes: new Map(nodes.map((node) => [node.id, node])),
    confirmed: new Map([["k", { record: RECORD, atUs: 10 }]]),
  };
  expect(votesTooEarly(view, "k") !== null).toBe(isTooEarly);
});

test.each([
  { name: "an old owner", old: [0, 1, 2], isTooEarly: true },
  { name: "a new owner", old: [0, 1, 3], isTooEarly: false },
])("while members change, $name that lost its memory votes without a record", ({ old, isTooEarly }) => {
  const owners = { nodes: ["n1", "n2", "n3", "n4"], groups: [old, [1, 2, 3]] };
  const voteOn = () => ({ epoch: 2, owners, record: null, forgotten: 0 });
  const emptied = { ...replica("n3", null, 20), insights: [{ voteOn }] };
  const nodes = [replica("n1", RECORD), replica("n2", RECORD), emptied, replica("n4", null)];
  const view = {
    ...createView(),
    nodes: new Map(nodes.map((node) => [node.id, node])),
    confirmed: new Map([["k", { record: RECORD, atUs: 10 }]]),
  };
  expect(votesTooEarly(view, "k") !== null).toBe(isTooEarly);
});

test("a node is not ready before it can have found a majority", () => {
  const view = { nodes: new Map([["n1", replica("n1", null)]]), endedUs: new Map([["n2", 50]]) };
  const members = ["n1", "n2", "n3"];
  expect(readyTooEarly(view, "n1", members, 40)).toBeNull();
  expect(readyTooEarly(view, "n1", members, 60)).toContain("though n2, n3 were down since it started");
});

test("lives that a node knows and does not tell are counted", () => {
  const configuration = known(["n1", "n2"]).configuration;
  const options = { incarnation: 7, mustCatchUp: false, replication: 1, configuration };
  const state = createInitialState("n1", ["n2"], options);
  const restarted = [...state.incarnations].map(([node, incarnation]) => ({ node, incarnation }));
  const latestOf = (node: string) => state.incarnations.get(node) ?? 1;
  expect(countUnreported(state, { restarted, latestOf })).toBe(0);
  expect(countUnreported(state, { restarted: [], latestOf })).toBe(1);
});
