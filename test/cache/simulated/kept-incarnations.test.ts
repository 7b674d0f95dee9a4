import { expect, test } from "vitest";
import { watchKeptIncarnations } from "../../../sim/cache/monitors/kept-incarnations.ts";
import type { FoundLog } from "../../../src/storage/wal/read-log.ts";
import type { LogOwner, RecordLog } from "../../../src/storage/wal/record-log.ts";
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
  { disks = 1, changes = {} }: { disks?: number; changes?: object } = {},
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
  const watched = watchKeptIncarnations(incarnationOn(1, 1), plan).watch(log, {
    ...life,
    promised: 0,
  });
  watched.follow({ life: () => life } as unknown as LogOwner);
  watched.keepLife(() => {});
  watchKeptIncarnations(incarnationOn(disks, 2), plan).found(found);
  return reported[0];
}

test("the simulator flags a write-ahead log that forgot a restart or a promise, or is damaged without a disk fault", () => {
  expect(contradictionOf(whole)).toBeUndefined();
  expect(contradictionOf({ ...whole, life: { ...life, incarnation: 1 } })).toMatch(/life 2, and tells of 1/);
  expect(contradictionOf({ ...whole, life: { ...life, promised: 6 } })).toMatch(/a promise up to 7/);
  expect(contradictionOf({ ...whole, life: { ...life, known: [] } })).toMatch(/that n2 is in life 3/);
  const damaged = { ...whole, status: "damaged", problem: "torn" } as const;
  expect(contradictionOf(damaged)).toMatch(/is torn/);
  const rot = { kind: "bit-rot", startMs: 1, endMs: 2, machine: "n1" };
  expect(contradictionOf(damaged, { changes: { faults: [rot] } })).toBeUndefined();
});

test("the simulator accepts an empty write-ahead log at restart if the node's disk was replaced", () => {
  expect(contradictionOf({ ...whole, status: "none", life: null }, { disks: 2 })).toBeUndefined();
});
