import { beforeAll, describe, expect, test } from "vitest";
import { pagePayload } from "../../../sim/campaign/report/html/page-payload.ts";
import { createRunModel, type RunModel } from "../../../sim/campaign/report/page/run-model.ts";
import type { PagePayload } from "../../../sim/campaign/report/page/payload.ts";
import { eventText } from "../../../sim/campaign/report/run/event-text.ts";
import { plainPage } from "../../../sim/campaign/report/text/page.ts";
import { faultLabel, renderPlan } from "../../../sim/campaign/report/run/plan-summary.ts";
import type { Plan } from "../../../sim/engine/contract/plan.ts";
import type { Replay } from "../../../sim/engine/trace/replay.ts";
import { cachePlan, replayCache } from "../../support/cache-plan.ts";

/** A spare joins, and then a member leaves. */
const plan: Plan = cachePlan({
  cluster: { machines: ["n1", "n2", "n3", "s1"], spares: ["s1"], replication: 3 },
  clients: [{ id: "c1", machine: "n1" }],
  operations: [{ id: "c1#1", client: "c1", atMs: 100, f: "set", key: "k", input: { value: "v" } }],
  faults: [{ kind: "pause", machine: "n2", startMs: 200, endMs: 300 }],
  changes: [
    { atMs: 1000, add: ["s1"] },
    { atMs: 1500, drain: ["n3"] },
  ],
  phases: { healMs: 6000, settleMs: 9000, endMs: 10_000 },
});

let replayed: Replay;
let payload: PagePayload;
let model: RunModel;
beforeAll(async () => {
  replayed = await replayCache(plan);
  payload = pagePayload(replayed, { command: "", whyExpected: () => null, writer: { code: "", node: "" } });
  model = createRunModel(payload);
});

describe("membership changes in reports", () => {
  test("appear on the page from request to completion, with the periods in which nodes were not members", () => {
    const asked = replayed.events.find(({ kind }) => kind === "operator.call");
    const done = replayed.events.filter(
      ({ kind, data }) => kind === "operator.return" && (data as { isDone: boolean }).isDone,
    );
    expect(done).toHaveLength(2);
    const [joined, left] = done.map(({ timeUs }) => timeUs);
    expect(payload.changes).toEqual([
      { text: "add s1", machines: [3], startUs: asked?.timeUs, endUs: joined, isDone: true },
      { text: "drain n3", machines: [2], startUs: expect.any(Number), endUs: left, isDone: true },
    ]);
    expect(payload.absences).toEqual([
      { machine: 3, startUs: 0, endUs: joined },
      { machine: 2, startUs: left, endUs: payload.endUs },
    ]);
  });

  test("are described with the same text in the log and on the page", () => {
    for (const event of replayed.events.filter(({ kind }) => kind.startsWith("operator."))) {
      expect(model.text(event.index)).toBe(eventText(event, undefined));
      expect(model.marks).toContain(event.index);
    }
    const change = { add: ["s1"], drain: [], remove: ["n2", "n3"] };
    expect(eventText({ kind: "operator.call", data: change }, undefined)).toBe(
      "is asked by the operator to add s1, remove n2 n3",
    );
    const failed = { ...change, isDone: false, problem: "no answer" };
    expect(eventText({ kind: "operator.return", data: failed }, undefined)).toBe(
      "FAILS the operator (no answer): add s1, remove n2 n3",
    );
    // Of a file that somebody has edited.
    expect(eventText({ kind: "operator.call", data: { add: "s1" } }, undefined)).toBe(
      "is asked by the operator to change nothing",
    );
  });

  test("appear in the plan summary, together with the spare machines", () => {
    const lines = renderPlan(plan, plainPage);
    expect(lines).toContain("cluster  n1 n2 n3; replication factor 3");
    expect(lines).toContain("spares   s1");
    expect(lines.slice(-2)).toEqual(["changes  at 1000 ms: add s1", "         at 1500 ms: drain n3"]);
    expect(payload.facts).toContainEqual(["spares", "s1"]);
    expect(payload.facts).toContainEqual(["changes", "at 1000 ms: add s1; at 1500 ms: drain n3"]);
  });
});

test("the run page shows an unfinished membership change as lasting until the end of the run", async () => {
  const stuck = await replayCache({
    ...plan,
    changes: [{ atMs: 1000, add: ["s1"] }],
    faults: ["n2", "n3"].map((machine) => ({ kind: "crash", machine, startMs: 500, endMs: 5999 })),
    phases: { healMs: 6000, settleMs: 6001, endMs: 6002 },
  });
  const page = pagePayload(stuck, { command: "", whyExpected: () => null, writer: { code: "", node: "" } });
  expect(page.changes).toMatchObject([{ text: "add s1", endUs: page.endUs, isDone: false }]);
  expect(page.absences).toEqual([{ machine: 3, startUs: 0, endUs: page.endUs }]);
});

test("fault and machine events have the same text on the page as in the log", () => {
  for (const event of replayed.events) {
    if (/^(fault|machine|operator|process|disk|hook)\./.test(event.kind)) {
      expect(model.text(event.index)).toBe(eventText(event, undefined));
    }
  }
  const window = { startMs: 0, endMs: 1 };
  expect(faultLabel({ kind: "pause", machine: "n2", ...window })).toBe("pause");
  expect(faultLabel({ kind: "clock-jump", machine: "n2", jumpMs: -250, isCorrected: true, ...window })).toBe(
    "clock jump -250 ms",
  );
  expect(faultLabel({ kind: "slow", machine: "n2", factor: 40, ...window })).toBe("slow × 40");
  expect(faultLabel({ kind: "clock-drift", machine: "n2", ppm: 500, ...window })).toBe("clock drift 500 ppm");
});
