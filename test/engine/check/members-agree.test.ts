import { expect, test } from "vitest";
import { membersAgree } from "../../../sim/engine/check/invariants/members-agree.ts";
import type { MachineEnd } from "../../../sim/engine/contract/invariant.ts";
import type { KnownMembers } from "../../../sim/engine/contract/members.ts";
import type { Plan } from "../../../sim/engine/contract/plan.ts";
import { record } from "./history-builder.ts";

type Changes = NonNullable<Plan["changes"]>;

const CLUSTER = { machines: ["n1", "n2", "n3", "s1", "s2"], spares: ["s1", "s2"], replication: 2 };

function machine(name: string, members?: KnownMembers): MachineEnd {
  return { machine: name, incarnation: 1, isUp: true, bootedAtUs: 0, replicas: [], members };
}

/** @param members as n1, n2 and n3 know them */
function check(changes: Changes, ...members: readonly KnownMembers[]): readonly string[] {
  const run = record([], { machines: members.map((known, index) => machine(`n${index + 1}`, known)) });
  const plan = { ...run.plan, cluster: CLUSTER, changes };
  return membersAgree.check({ ...run, plan }).map(({ summary }) => summary);
}

function known(epoch: number, names: string, isChanging = false): KnownMembers {
  return { epoch, members: names.split(" "), isChanging };
}

const FIRST = known(1, "n1 n2 n3");

test("accepts machines that report no membership", () => {
  const run = record([], { machines: [machine("n1"), machine("n2")] });
  expect(membersAgree.check(run)).toEqual([]);
});

test("accepts members that agree, even if a drained node has an outdated view", () => {
  expect(check([], FIRST, FIRST, FIRST)).toEqual([]);
  const last = known(3, "n1 n2 s1");
  expect(check([{ atMs: 1, add: ["s1"], drain: ["n3"] }], last, last, FIRST)).toEqual([]);
});

test("reports a member that missed a membership change or has an incomplete one", () => {
  const last = known(3, "n1 n2 n3 s1");
  expect(check([{ atMs: 1, add: ["s1"] }], last, FIRST, last)).toEqual([
    "n2 takes n1, n2 and n3 for the members when the run ends",
  ]);
  expect(check([], FIRST, FIRST, known(1, "n1 n2 n3", true))).toEqual([
    "n3 remembers a change of members that is not complete when the run ends",
  ]);
});

test("a retried membership change must be applied, and an abandoned one fully or not at all", () => {
  const change = { atMs: 1, add: ["s1", "s2"] };
  expect(check([change], FIRST, FIRST, FIRST)).toEqual([
    "the members are n1, n2 and n3 when the run ends, and should be n1, n2, n3, s1 and s2",
  ]);
  const once = { ...change, givesUpMs: 5 };
  const all = known(3, "n1 n2 n3 s1 s2");
  const half = known(3, "n1 n2 n3 s1");
  expect(check([once], FIRST, FIRST, FIRST)).toEqual([]);
  expect(check([once], all, all, all)).toEqual([]);
  expect(check([once], half, half, half)).toHaveLength(1);
  // A later change decides about s2, whatever became of this one.
  expect(check([once, { atMs: 2, drain: ["s2"] }], half, half, half)).toEqual([]);
});

test("accepts a replaced member on standby, but still reports other membership differences", () => {
  const swapped = known(3, "n1 n2 s1");
  const withStandby = { ...swapped, standbys: ["n3"] };
  const add = { atMs: 1, add: ["s1"] };
  const start = "the members are n1, n2 and s1 when the run ends, and should be";
  expect(check([add], withStandby, withStandby)).toEqual([]);
  expect(check([add], swapped, swapped)).toEqual([`${start} n1, n2, n3 and s1`]);
  expect(check([add, { atMs: 2, add: ["s2"] }], withStandby, withStandby)).toEqual([
    `${start} n1, n2, s1 and s2`,
  ]);
  expect(check([add, { atMs: 2, remove: ["n2"] }], withStandby, withStandby)).toHaveLength(1);
});
