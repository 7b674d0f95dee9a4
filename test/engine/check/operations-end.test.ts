import { describe, expect, test } from "vitest";
import { createOperationsEnd, operationsEnd } from "../../../sim/engine/check/invariants/operations-end.ts";
import { history, record, type RecordParts } from "./history-builder.ts";

function check(lines: readonly string[], parts: RecordParts = {}, invariant = operationsEnd) {
  return invariant.check(record(history(...lines), { settleMs: 5000, endMs: 10_000, ...parts }));
}

describe("before the system must have settled", () => {
  test("any answer in time will do", () => {
    const lines = ["c1 set a 0..500", "c2 get - 0..500?", "c3 get - 0..500!", "c4 get - 0..550 error=late"];
    expect(check(lines)).toEqual([]);
  });

  test("the system's own answer that a deadline passed is an answer", () => {
    expect(check(["c1 set a 0..500? error=deadline"])).toEqual([]);
  });

  test("an operation that its client gave up on, an open one and a late one are wrong", () => {
    const violations = check([
      "c1 get - 0..550? error=deadline",
      "c2 get - 1..",
      "c3 get - 2..600",
      "c4 get - 3..553? error=deadline on=n2",
    ]);
    expect(violations.map(({ summary, operations }) => [summary, operations.map(({ id }) => id)])).toEqual([
      [
        'n1 left 2 operations without an answer; the first was get c1#1 on n1 (0.000 to 550.000 ms) of "k", due by 500.000 ms',
        ["c1#1", "c2#1"],
      ],
      [
        "n1 left 1 operation without an answer by the deadline; " +
          'the first was get c3#1 on n1 (2.000 to 600.000 ms) of "k", due by 502.000 ms',
        ["c3#1"],
      ],
      [
        'n2 left 1 operation without an answer; the first was get c4#1 on n2 (3.000 to 553.000 ms) of "k", due by 503.000 ms',
        ["c4#1"],
      ],
    ]);
  });

  test("where operations queue by key, the deadline counts from an operation's turn", () => {
    const recovery = { boundMs: 0, changeMs: 0, retryMs: 100, triesForMs: Infinity, queuesByKey: true };
    const first = "c1 set a 0..490? error=unavailable";
    const late = (more: string, parts: RecordParts = { recovery }) =>
      check([first, `c2 get - ${more}`], parts).length;
    expect(late("200..750? error=deadline")).toBe(0);
    expect(late("200..750? error=deadline", {})).toBe(1);
    expect(late("200..750? error=deadline on=n2")).toBe(1);
    expect(late("200..750? error=deadline key=other")).toBe(1);
    expect(late("495..1045? error=deadline")).toBe(1);
    expect(late("200..")).toBe(1);
  });

  test("hundreds of failures of a kind are one violation that shows the first three", () => {
    const lines = Array.from({ length: 300 }, (_, index) => `c${index} get - ${index}..`);
    const [violation, ...others] = check(lines);
    expect(others).toEqual([]);
    expect(violation?.summary).toContain("n1 left 300 operations without an answer");
    expect(violation?.operations.map(({ id }) => id)).toEqual(["c0#1", "c1#1", "c2#1"]);
    expect(violation?.notes).toEqual(["The first 3 of 300 are shown."]);
    expect(check(lines.slice(0, 3))[0]?.notes).toEqual([]);
  });
});

describe("once the system must have settled", () => {
  test("operations must succeed", () => {
    expect(check(["c1 set a 5000..5001", "c2 get a 5002..5003"])).toEqual([]);
    const violations = check(["c1 set a 4999..5001?", "c2 set b 5000..5001?", "c3 get - 5000..5001!"]);
    expect(violations.map(({ summary }) => summary)).toEqual([
      "n1 left 1 operation indeterminate (unavailable) after the system had to be settled; " +
        'the first was set c2#1 on n1 (5000.000 to 5001.000 ms) of "k", due by 5500.000 ms',
      "n1 left 1 operation failed (unavailable) after the system had to be settled; " +
        'the first was get c3#1 on n1 (5000.000 to 5001.000 ms) of "k", due by 5500.000 ms',
    ]);
  });

  test("a machine must be up", () => {
    expect(check(["c1 get - 10..10! on=none error=refused"])).toEqual([]);
    const violations = check(["c1 get - 6000..6000! on=none error=refused"]);
    expect(violations[0]?.summary).toMatch(/^No machine was up for 1 operation: get c1#1/);
  });
});

describe("excused", () => {
  test("operations whose machine crashed while they ran", () => {
    const lines = ["c1 get - 100..650? error=deadline", "c2 get - 100..300? error=crashed"];
    expect(check(lines, { crashes: { "n1@1": 300 } })).toEqual([]);
    expect(check(lines, { crashes: { "n1@1": 100, "n1@2": 9000 } })).toEqual([]);
    expect(check(lines, { crashes: { "n1@1": 99 } })).toHaveLength(1);
    expect(check(lines, { crashes: { "n1@1": 99, "n1@2": 651 } })).toHaveLength(1);
    expect(check(lines, { crashes: { "n2@1": 300 } })).toHaveLength(1);
  });

  test("but not operations that had ended before the crash", () => {
    expect(check(["c1 get - 6000..6010!"], { crashes: { "n1@1": 6011 } })).toHaveLength(1);
  });

  test("also after settling", () => {
    expect(check(["c1 get - 6000..6100? error=crashed"], { crashes: { "n1@1": 6100 } })).toEqual([]);
  });

  test("open operations whose time was not up when the run ended", () => {
    expect(check(["c1 get - 9451.."])).toEqual([]);
    expect(check(["c1 get - 9450.."])).toHaveLength(1);
  });

  test("operations whose machine had less time for itself than the deadline gives", () => {
    const without = (lostMs: number) => ({
      ownTimeUs: (_machine: string, fromUs: number, untilUs: number) => untilUs - fromUs - lostMs * 1000,
    });
    const unanswered = ["c1 get - 100..650? error=deadline"];
    expect(check(unanswered, without(50))).toEqual([]);
    expect(check(unanswered, without(49.999))).toHaveLength(1);
    const open = ["c1 get - 100.."];
    expect(check(open, without(9400))).toEqual([]);
    expect(check(open, without(9399))).toHaveLength(1);
    const late = ["c1 get - 100..800!"];
    expect(check(late, without(150))).toEqual([]);
    expect(check(late, without(149))).toHaveLength(1);
    // Only time is excused, not what was answered in time.
    expect(check(["c1 get - 6000..6010!"], without(10))).toHaveLength(1);
  });

  test("operations for more than half of whose time the network had one message under way", () => {
    const during = (fromMs: number, untilMs: number) => ({
      longJourneys: [
        { fromUs: 1_000_000, untilUs: 1_500_000 },
        { fromUs: fromMs * 1000, untilUs: untilMs * 1000 },
      ],
    });
    const failed = ["c1 get - 6000..6500!"];
    expect(check(failed, during(6249, 7000))).toEqual([]);
    expect(check(failed, during(5000, 6251))).toEqual([]);
    expect(check(failed, during(6250, 7000))).toHaveLength(1);
    expect(check(failed, during(5000, 6250))).toHaveLength(1);
    expect(check(failed)).toHaveLength(1);
    // Nothing excuses no answer at all.
    expect(check(["c1 get - 6000..6550? error=deadline"], during(5000, 7000))).toHaveLength(1);
  });

  test("where no machine was up there is no such time", () => {
    const ownTimeUs = () => {
      throw new Error("there is no machine to ask");
    };
    expect(check(["c1 get - 100..100! on=none error=refused"], { ownTimeUs })).toEqual([]);
  });
});

describe("while nothing is wrong", () => {
  const strict = createOperationsEnd({ isServedWhenCalm: true });
  const failed = (lines: readonly string[], parts: RecordParts = {}) =>
    check(lines, { settleMs: 5000, ...parts }, strict).flatMap(({ operations }) =>
      operations.map(({ id }) => id),
    );

  test("an operation must succeed in its time, if that is asked for", () => {
    expect(failed(["c1 set a 100..600!"])).toEqual(["c1#1"]);
    expect(check(["c1 set a 100..600!"])).toEqual([]);
  });

  test("one that fails for another reason than time need not", () => {
    expect(failed(["c1 set a 100..110! error=store-full"])).toEqual([]);
  });

  test("those that change a key at the same time may keep each other from it", () => {
    const busy = ["c2 set b 90..300", "c2 set c 310..590"];
    expect(failed(["c1 set a 100..600!", ...busy])).toEqual([]);
    expect(failed(["c1 set a 100..600!", busy[0] as string])).toEqual(["c1#1"]);
    expect(failed(["c1 set a 100..600!", "c2 set b 90..590 key=other"])).toEqual(["c1#1"]);
  });

  test("a fault is an excuse until the system has had time to recover", () => {
    const faults: RecordParts["faults"] = [{ kind: "pause", startMs: 1000, endMs: 1100, machine: "n1" }];
    const lines = ["c1 set a 100..600!", "c1 set b 1050..1550!", "c1 set c 1200..1700!"];
    expect(failed(lines, { faults })).toEqual(["c1#1"]);
  });

  test("a fault of owners that the policy can do without is no excuse for others", () => {
    const pause = (machine: string, startMs = 2000) =>
      ({ kind: "pause", startMs, endMs: startMs + 2000, machine }) as const;
    const failedWith = (ownersLost: number, ...faults: ReturnType<typeof pause>[]) =>
      failed(["c1 set a 3000..3500! on=n1", "c2 set b 3000..3500! on=n2 key=other"], {
        faults,
        ownersLost,
        owners: () => ["n1", "n2", "n3"],
      });
    expect(failedWith(1, pause("n2"))).toEqual(["c1#1"]);
    expect(failedWith(1, pause("n2"), pause("n2"))).toEqual(["c1#1"]);
    expect(failedWith(1, pause("n2"), pause("n3"))).toEqual([]);
    expect(failedWith(2, pause("n2"), pause("n3"))).toEqual(["c1#1"]);
    expect(failedWith(0, pause("n2"))).toEqual([]);
    // It owns nothing.
    expect(failedWith(0, pause("n4"))).toEqual(["c1#1", "c2#1"]);
    // The others may still have been waiting for it to start.
    expect(failedWith(1, pause("n2", 900), pause("n2"))).toEqual([]);
  });

  describe("with a bound on recovery", () => {
    const recovery = { boundMs: 0, changeMs: 0, retryMs: 100, triesForMs: Infinity };
    const owners = () => ["n1", "n2", "n3"];

    test("an outage ends after the bound and one retry, unless it leaves something to repair", () => {
      const lines = ["c1 set a 1399..1899!", "c2 set b 1400..1900! key=other"];
      const after = (kind: "pause" | "crash") =>
        failed(lines, {
          faults: [{ kind, startMs: 1000, endMs: 1100, machine: "n1" }],
          recovery: { ...recovery, boundMs: 200 },
        });
      expect(after("pause")).toEqual(["c2#1"]);
      expect(after("crash")).toEqual([]);
    });

    test("while a replica is lost that can be spared, an operation needs the bound and half of its deadline", () => {
      const faults: RecordParts["faults"] = [{ kind: "pause", startMs: 2000, endMs: 4000, machine: "n2" }];
      const within = (boundMs: number, line: string) =>
        failed([line], { faults, owners, ownersLost: 1, recovery: { ...recovery, boundMs } });
      expect(within(250, "c1 set a 3000..3500!")).toEqual(["c1#1"]);
      expect(within(251, "c1 set a 3000..3500!")).toEqual([]);
      expect(within(251, "c1 set a 1000..1500!")).toEqual(["c1#1"]);
    });

    test("a fault that interrupts the start lasts until all machines can reach each other", () => {
      const after = (firstMs: number, secondMs: number) =>
        failed(["c1 set a 3000..3500!"], {
          faults: [
            { kind: "pause", startMs: firstMs, endMs: 1500, machine: "n3" },
            { kind: "pause", startMs: secondMs, endMs: 4000, machine: "n2" },
          ],
          owners,
          ownersLost: 1,
          recovery: { ...recovery, boundMs: 0 },
        });
      expect(after(50, 1400)).toEqual([]);
      expect(after(1000, 1400)).toEqual(["c1#1"]);
      expect(after(50, 2000)).toEqual(["c1#1"]);
    });

    test("while members change, it needs the time for that before the policy stops trying", () => {
      const changes = [{ drain: ["n3"], atMs: 2000 }];
      const within = (triesForMs: number, line: string) =>
        failed([line], { changes, recovery: { ...recovery, changeMs: 200, triesForMs } });
      expect(within(400, "c1 set a 3000..3500!")).toEqual(["c1#1"]);
      expect(within(399, "c1 set a 3000..3500!")).toEqual([]);
      expect(within(399, "c1 set a 1000..1500!")).toEqual(["c1#1"]);
    });

    test("it needs more only for a change whose operator may give up", () => {
      const after = (change: object) =>
        failed(["c1 set a 3000..3500!"], {
          changes: [{ add: ["s1"], atMs: 2000, ...change }],
          recovery: { ...recovery, changeMs: 0, givenUpChangeMs: 251 },
        });
      expect(after({})).toEqual(["c1#1"]);
      expect(after({ givesUpMs: 10 })).toEqual([]);
    });

    test("it needs that time for each change that has begun", () => {
      const changes = [
        { add: ["s1"], atMs: 2000 },
        { drain: ["n3"], atMs: 3000 },
      ];
      const parts = { changes, recovery: { ...recovery, changeMs: 200 } };
      expect(failed(["c1 set a 2400..2900!", "c2 set b 2600..3100! key=other"], parts)).toEqual(["c1#1"]);
    });
  });
});

test("a client that gives less than half of the plan's time must bear with a failure, and still has its answer in time", () => {
  const settled = { settleMs: 0 };
  expect(check(["c1 get - 10..15! error=unavailable due=15"], settled)).toEqual([]);
  expect(check(["c1 get - 10..260! error=unavailable due=260"], settled)).toHaveLength(1);
  expect(check(["c1 get - 10..15! error=unavailable"], settled)).toHaveLength(1);
  expect(check(["c1 get - 10..400 due=15"], settled)).toHaveLength(1);
});
