import { createSystemClock } from "@phyxius/clock";
import { expect, test } from "vitest";
import type { SeenNode } from "../../../sim/cache/monitors/cluster-view.ts";
import {
  caughtUpUndecided,
  createVoteWatch,
  decidedTwice,
  votesUninformed,
} from "../../../sim/cache/monitors/decisions.ts";
import { NO_VOTES, type Votes } from "../../../src/base/votes.ts";
import type { Configuration } from "../../../src/base/configuration.ts";
import type { Insight } from "../../../src/base/witness.ts";

function configuration(epoch: number, ...ids: readonly string[]): Configuration {
  return { epoch, members: ids.map((id) => ({ id, zone: null })), previous: null };
}

function node(id: string, held: Configuration, insight: Insight = {}, isUp = true): SeenNode {
  const members = () => ({ configuration: held, ownersOf: () => [] });
  return { id, insights: [{ members, ...insight }], clock: createSystemClock(), backing: null, isUp };
}

test("the members of an epoch are the same for all nodes that are up", () => {
  const self = node("a", configuration(3, "a", "b"));
  const judge = (other: SeenNode) =>
    decidedTwice({ nodes: new Map([self, other].map((n) => [n.id, n])) }, self);
  expect(judge(node("b", configuration(3, "a", "b")))).toBeNull();
  expect(judge(node("b", configuration(2, "b", "c")))).toBeNull();
  expect(judge(node("b", configuration(3, "b", "c"), {}, false))).toBeNull();
  expect(judge(node("b", configuration(3, "b", "c")))).toBe(
    "in epoch 3, the members are a, b for a, and b, c for b",
  );
});

test("a voter without its memory has heard from somebody in every majority that it may have been in", () => {
  const judge = (members: string, heard: string) =>
    votesUninformed(
      node("a", configuration(1, ...members.split(" ")), { earlyVoteAfter: () => heard.split(" ") }),
    );
  expect([
    judge("a b c d e", "b c d"),
    judge("a b c d", "b c"),
    judge("a b", "b"),
    judge("b c d", ""),
  ]).toEqual([null, null, null, null]);
  expect(judge("a b c d e", "b c")).toBe(
    "a had lost its memory, and would vote on the next members without a word from d, e",
  );
  expect(judge("a b c", "b")).toMatch(/without a word from c$/);
});

test("a voter on members keeps what it has promised and voted for, until they are decided", () => {
  const ballot = (counter: number) => ({ counter, node: "b", incarnation: 1 });
  const accepted = { ballot: ballot(2), configuration: configuration(2, "a", "b") };
  let held = configuration(1, "a");
  let votes: Votes = NO_VOTES;
  const members = () => ({ configuration: held, ownersOf: () => [] });
  const look = createVoteWatch(node("a", held, { members, memberVotes: () => votes }));
  expect(look()).toBeNull();
  votes = { promised: ballot(2), accepted };
  expect(look()).toBeNull();
  votes = { promised: ballot(3), accepted: null };
  expect(look()).toBe("a forgot that it had voted for the members of 2.b@1");
  votes = { promised: ballot(1), accepted: null };
  expect(look()).toBe("a forgot that it had promised 3.b@1 to whoever changes the members");
  held = configuration(2, "a", "b");
  votes = NO_VOTES;
  expect(look()).toBeNull();
});

test("a node has not caught up while it knows of a vote for the next members", () => {
  const ballot = { counter: 2, node: "b", incarnation: 1 };
  const judge = (votes: Votes) =>
    caughtUpUndecided(node("a", configuration(1, "a", "b"), { memberVotes: () => votes }));
  expect(judge({ promised: ballot, accepted: null })).toBeNull();
  expect(judge({ promised: ballot, accepted: { ballot, configuration: configuration(2, "a") } })).toBe(
    "a takes itself for caught up while the members of 2.b@1 are undecided",
  );
});
