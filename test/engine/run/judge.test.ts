import { describe, expect, test } from "vitest";
import type { Operation } from "../../../sim/engine/contract/history.ts";
import type { RunRecord } from "../../../sim/engine/contract/invariant.ts";
import { linearizable } from "../../../sim/engine/check/invariants/linearizable.ts";
import { judge, recordUntil } from "../../../sim/engine/run/judge.ts";
import { cachePlan } from "../../support/cache-plan.ts";

function operation(
  number: number,
  kind: "set" | "get",
  value: string | null,
  callUs: number,
  returnUs = callUs + 5,
): Operation {
  return {
    id: `c1#${number}`,
    client: "c1",
    machine: "n1",
    key: "k",
    kind,
    value,
    ttlMs: null,
    callUs,
    returnUs,
    deadlineUs: callUs + 1000,
    result: "ok",
    error: null,
  };
}

/** The last get finds what was replaced. */
const history = [
  operation(1, "set", "old", 10),
  operation(2, "set", "new", 20),
  operation(3, "get", "old", 30),
];

const card = {
  name: "p",
  summary: "",
  promises: [],
  promisesUntil: { storm: ["linearizable"], flood: ["other"] },
};

function verdictWith(excuses: RunRecord["excuses"]): readonly (string | undefined)[] {
  const record = { plan: cachePlan(), history, excuses } as unknown as RunRecord;
  return judge(record, [linearizable], card).map(({ endedBy }) => endedBy);
}

describe("a violation in a run where the policy waived a guarantee midway", () => {
  test("still fails the run if it occurred before the waiver", () => {
    expect(verdictWith([{ probe: "storm", atUs: 40 }])).toEqual([undefined]);
  });

  test("is excused if it involves operations from after the waiver", () => {
    expect(verdictWith([{ probe: "storm", atUs: 35 }])).toEqual(["storm"]);
    expect(verdictWith([{ probe: "storm", atUs: 25 }])).toEqual(["storm"]);
  });

  test("still fails the run if the waived guarantee is not the violated one", () => {
    expect(verdictWith([{ probe: "flood", atUs: 5 }])).toEqual([undefined]);
  });
});

test("cutting a history at a given time gives pending writes an unknown outcome and drops pending reads", () => {
  const record = { history: [...history, operation(4, "set", "last", 31, 50)] } as unknown as RunRecord;
  expect(recordUntil(record, 32).history).toMatchObject([
    { id: "c1#1", result: "ok" },
    { id: "c1#2", result: "ok" },
    { id: "c1#4", result: "indeterminate", returnUs: Number.POSITIVE_INFINITY },
  ]);
});
