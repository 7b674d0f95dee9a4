import { expect, test } from "vitest";
import { watchKeptIncarnations } from "../../../sim/cache/monitors/kept-incarnations.ts";
import type { IncarnationState } from "../../../src/storage/wal/log-format.ts";
import type { FoundLog } from "../../../src/storage/wal/read-log.ts";
import type { LogOwner, RecordLog } from "../../../src/storage/wal/record-log.ts";
import type { Standing } from "../../../src/base/witness.ts";
import type { MachineEnv } from "../../../sim/engine/world/machines/machine-env.ts";
import { cachePlan } from "../../support/cache-plan.ts";

const life = {
  node: "n1",
  incarnation: 2,
  isWhole: true,
  known: [{ node: "n2", incarnation: 3 }],
  membership: null,
  forgotten: 0,
  promised: 7,
};
const whole = { status: "whole", life, problem: null } as unknown as FoundLog;

function contradictionOf(
  found: FoundLog,
  {
    disks = 1,
    changes = {},
    safe = life,
  }: { disks?: number; changes?: object; safe?: IncarnationState } = {},
): unknown {
  const reported: unknown[] = [];
  const plan = cachePlan(changes);
  const incarnationOn = (number: number, incarnation: number): MachineEnv =>
    ({
      id: "n1",
      incarnation,
      disk: { number },
      journal: ({ contradiction }: { contradiction: unknown }) => reported.push(contradiction),
    }) as unknown as MachineEnv;
  const log = {
    follow() {},
    keepLife: (done: (end: "kept") => void) => done("kept"),
  } as unknown as RecordLog;
  const journal = { found() {}, life: () => safe };
  const watched = watchKeptIncarnations(incarnationOn(1, 1), plan, journal).watch(log, {
    ...life,
    promised: 0,
  });
  watched.follow({ life: () => life } as unknown as LogOwner);
  watched.keepLife(() => {});
  watchKeptIncarnations(incarnationOn(disks, 2), plan, journal).found(found);
  return reported[0];
}

test("what a journal had to keep is found in it", () => {
  expect(contradictionOf(whole)).toBeUndefined();
  expect(contradictionOf({ ...whole, life: { ...life, incarnation: 1 } })).toMatch(/life 2, and tells of 1/);
  expect(contradictionOf({ ...whole, life: { ...life, promised: 6 } })).toMatch(/a promise up to 7/);
  expect(contradictionOf({ ...whole, life: { ...life, known: [] } })).toMatch(/that n2 is in life 3/);
  const damaged = { ...whole, status: "damaged", problem: "torn" } as const;
  expect(contradictionOf(damaged)).toMatch(/is torn/);
  const rot = { kind: "bit-rot", startMs: 1, endMs: 2, machine: "n1" };
  expect(contradictionOf(damaged, { changes: { faults: [rot] } })).toBeUndefined();
});

test("a new disk has kept nothing", () => {
  expect(contradictionOf({ ...whole, status: "none", life: null }, { disks: 2 })).toBeUndefined();
});

test("what a journal says that it keeps is on the disk at once", () => {
  expect(contradictionOf(whole, { safe: { ...life, promised: 6 } })).toMatch(
    /a promise up to 7, and tells of one/,
  );
});

test("what a node has caught up with, its journal says in the end", () => {
  const leftoversOf = (isWhole: boolean, safe: boolean): number | undefined => {
    const machine = { id: "n1", incarnation: 1, disk: { number: 1 } } as unknown as MachineEnv;
    const journal = { found() {}, life: () => ({ ...life, isWhole: safe }) };
    const incarnations = watchKeptIncarnations(machine, cachePlan(), journal);
    incarnations.watch({} as RecordLog, { ...life, isWhole });
    return incarnations.leftovers()[0]?.level;
  };
  expect([leftoversOf(true, true), leftoversOf(false, false), leftoversOf(true, false)]).toEqual([0, 0, 1]);
});

test("what a node reads in its journal, it knows from then on", () => {
  const record = { key: "one" };
  const reportsOf = (begun: Partial<IncarnationState>, isVote = true, promisedUpTo = 7): unknown => {
    const reported: unknown[] = [];
    const machine = {
      id: "n1",
      incarnation: 2,
      disk: { number: 1 },
      journal: ({ contradiction }: { contradiction: unknown }) => reported.push(contradiction),
    } as unknown as MachineEnv;
    const standing = () => ({ promisedUpTo }) as Standing;
    const incarnations = watchKeptIncarnations(
      machine,
      cachePlan(),
      { found() {}, life: () => life },
      standing,
    );
    incarnations.found({ ...whole, life: { ...life, forgotten: 5 }, votes: new Set(["one"]) });
    const log = { follow() {} } as unknown as RecordLog;
    const owner = {
      life: () => ({ ...life, incarnation: 3, forgotten: 5, ...begun }),
      live: () => [record],
      isVote: () => isVote,
    };
    incarnations.watch(log, life).follow(owner as unknown as LogOwner);
    return reported[0];
  };
  expect(reportsOf({})).toBeUndefined();
  expect(reportsOf({ forgotten: 0 })).toMatch(/versions up to 5 were forgotten, and knows it up to 0/);
  expect(reportsOf({ promised: 0 })).toMatch(/a promise up to 7/);
  expect(reportsOf({}, true, 6)).toMatch(/a promise up to 7, and heeds one up to 6/);
  expect(reportsOf({}, false)).toMatch(/a vote for "one", and does not know of it/);
});

test("what a full disk has refused, a journal tells later", () => {
  const levelAfter = (safe: Partial<IncarnationState>, known = life.known): number | undefined => {
    const machine = { id: "n1", incarnation: 1, disk: { number: 1 } } as unknown as MachineEnv;
    const incarnations = watchKeptIncarnations(machine, cachePlan(), {
      found() {},
      life: () => ({ ...life, ...safe }),
    });
    const keepLife = (done: (end: "full") => void) => done("full");
    const log = incarnations.watch({ follow() {}, keepLife } as unknown as RecordLog, life);
    log.keepLife(() => {});
    log.follow({ life: () => ({ ...life, known }) } as unknown as LogOwner);
    return incarnations.leftovers()[1]?.level;
  };
  expect([levelAfter({}), levelAfter({ promised: 6 }), levelAfter({ known: [] })]).toEqual([0, 1, 1]);
  // That node has left.
  expect(levelAfter({ known: [] }, [])).toBe(0);
});
