import { describe, expect, test } from "vitest";
import { noNeedlessMessages } from "../../../sim/cache/invariants/no-needless-messages.ts";
import { noNeedlessWaits } from "../../../sim/cache/invariants/no-needless-waits.ts";
import type { RunRecord } from "../../../sim/engine/contract/invariant.ts";
import type { Plan } from "../../../sim/engine/contract/plan.ts";
import { defined } from "../../support/defined.ts";
import { history, record, type RecordParts } from "./history-builder.ts";

/** Messages take 1 ms one way. */
const roundTrips = { get: 1, set: 2, delete: 2, touch: 2, fill: 1 };

function runOf(lines: readonly string[], parts: RecordParts = {}, plan: Partial<Plan> = {}): RunRecord {
  const run = record(history(...lines), parts);
  return {
    ...run,
    plan: { ...run.plan, phases: { healMs: 0, settleMs: 10, endMs: 1000 }, ...plan },
    roundTrips,
  };
}

describe("the check for unnecessarily slow operations", () => {
  const late = (lines: readonly string[], parts?: RecordParts, plan?: Partial<Plan>) =>
    noNeedlessWaits
      .check(runOf(lines, parts, plan))
      .flatMap(({ operations }) => operations.map(({ id }) => id));

  test("reports an operation that is at least one message delay slower than its policy needs", () => {
    expect(late(["c1 get a 20..22.999", "c1 set b 30..34.999"])).toEqual([]);
    expect(late(["c1 get a 20..23", "c1 set b 30..35"])).toEqual(["c1#1", "c1#2"]);
  });

  test("states the required round trips and their duration in the violation", () => {
    const [violation] = noNeedlessWaits.check(runOf(["c1 get a 20..120"]));
    expect(violation?.summary).toBe(
      "1 operation took longer than 1 round trip of 2.000 ms while nothing was wrong; the first was get c1#1 on n1 " +
        '(20.000 to 120.000 ms) of "k"',
    );
  });

  test("allows fewer round trips to a node that last wrote the key, if the policy declares that", () => {
    const lines = ["c1 set a 20..22", "c1 get a 30..32", "c1 set b 40..43", "c2 set c 50..54 on=n2"];
    const lateAgain = (again?: number) =>
      noNeedlessWaits
        .check({ ...runOf(lines), roundTrips: { ...roundTrips, again } })
        .flatMap(({ operations }) => operations.map(({ id }) => id));
    expect(lateAgain()).toEqual([]);
    expect(lateAgain(1)).toEqual(["c1#3"]);
  });

  test("allows getOrLoad the time that its loader takes", () => {
    const loads = [{ operation: "c1#1", machine: "n1", key: "k", fromUs: 22_000, untilUs: 62_000 }];
    expect(late(["c1 getOrLoad a 20..64"], { loads })).toEqual([]);
    expect(late(["c1 getOrLoad a 20..67"], { loads })).toEqual(["c1#1"]);
  });

  test.each([
    ["has just started", ["c1 get a 5..30"], {}, {}],
    [
      "had a fault",
      ["c1 get a 20..50"],
      { faults: [{ kind: "pause", startMs: 15, endMs: 16, machine: "n3" }] },
      {},
    ],
    ["is used by others", ["c1 get a 20..50", "c2 set b 49..51"], {}, {}],
    ["has messages under way", ["c1 set a 20..24", "c2 get a 25..50"], {}, {}],
    ["holds a value that may have ended", ["c1 set a 20..24 ttl=10", "c2 get - 29..50"], {}, {}],
    ["has an open write", ["c1 set a 20..24?", "c2 get a 100..150"], {}, {}],
    [
      "has random latencies",
      ["c1 get a 20..50"],
      {},
      { network: { latency: { kind: "uniform", min: 1, max: 2 }, loss: 0, duplicate: 0, reorder: 0 } },
    ],
    ["takes detours", ["c1 get a 20..50"], {}, { detours: { "send-twice": 1 } }],
  ] as const)("does not report a slow read if the cluster %s", (_, lines, parts, plan) => {
    expect(late(lines, parts as RecordParts, plan as Partial<Plan>)).toEqual([]);
  });
});

describe("the limit on messages once the cluster has recovered", () => {
  const reads = ["c1 get a 20..22", "c2 get a 30..32 on=n2", "c3 get a 40..42 on=n3", "c1 get a 50..52"];
  const owners = () => ["n1", "n2", "n3"];
  const found = (requests: number, lines = reads) =>
    noNeedlessMessages
      .check({
        ...runOf(lines, { owners }),
        sentWhenSettled: new Map([
          ["read", requests],
          ["ping", 1000],
        ]),
      })
      .map(({ summary }) => summary);

  test("allows each read one request per other replica, and the first read a write-back", () => {
    expect(found(12)).toEqual([]);
    expect(found(13)).toEqual([
      "After the run had settled, nodes sent 13 requests for 4 reads, which need 12 at most",
    ]);
  });

  test("allows the extra messages of a failover if a fault left a node's last ping unanswered", () => {
    const pause = { kind: "pause", machine: "n2", startMs: 0, endMs: 5 } as const;
    function isBroken(latenciesMs: readonly (number | null)[], asked = 1, faults = [pause]): boolean {
      const notes = latenciesMs.map((latencyMs, atUs) => ({
        peer: "n2",
        latencyMs,
        status: null,
        meanMs: null,
        atUs,
      }));
      const machines = ["n1", "n2"].map((machine) => ({
        machine,
        incarnation: 1,
        isUp: true,
        bootedAtUs: 0,
        replicas: [],
      }));
      const run = runOf(reads, { owners });
      const violations = noNeedlessMessages.check({
        ...run,
        plan: { ...run.plan, faults },
        machines,
        health: [{ machine: "n1", incarnation: 1, notes }],
        roundTrips: { ...defined(run.roundTrips), asked },
        sentWhenSettled: new Map([["policy", 100]]),
      });
      return violations.length > 0;
    }
    expect([isBroken([1, null]), isBroken([null, 1]), isBroken([1, null], 2)]).toEqual([false, true, true]);
    // Without a fault, the node's report of a missed ping excuses nothing.
    expect(isBroken([1, null], 1, [])).toBe(true);
  });

  test("allows one extra store message per other replica, for hinted handoff, only shortly after a fault or a write", () => {
    function isBroken(readCount: number, storeCount: number, healMs: number, writeMs = 3): boolean {
      const run = runOf(
        ["c1 set a 1..2", `c1 set b ${writeMs}..${writeMs + 1}`, "c1 get b 6020..6022"],
        { owners },
        {
          faults: [{ kind: "loss", startMs: 0, endMs: 5, share: 0.5 }],
          phases: { healMs, settleMs: 6000, endMs: 7000 },
        },
      );
      const sentWhenSettled = new Map([
        ["read", readCount],
        ["store", storeCount],
      ]);
      return noNeedlessMessages.check({ ...run, sentWhenSettled }).length > 0;
    }
    // The read may send 6 requests, and the writer owes 2 hints at most.
    expect(isBroken(6, 2, 5600)).toBe(false);
    expect(isBroken(6, 3, 5600)).toBe(true);
    expect(isBroken(7, 0, 5600)).toBe(true);
    expect(isBroken(6, 1, 4000)).toBe(true);
    // A writer may wait two deadlines before it queues a hint, and two more repair rounds before it sends it.
    expect([isBroken(6, 1, 4000, 2100), isBroken(6, 1, 4000, 1900)]).toEqual([false, true]);
  });

  test("does not apply to concurrent reads", () => {
    expect(found(100, ["c1 get a 20..25", "c2 get a 24..26"])).toEqual([]);
  });

  test("allows more messages if a read took longer than the retry interval", () => {
    expect(found(14, [...reads.slice(0, 3), "c1 get a 50..160"])).toEqual([]);
  });
});
