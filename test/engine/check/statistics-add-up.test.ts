import { describe, expect, test } from "vitest";
import { statisticsAddUp } from "../../../sim/engine/check/invariants/statistics-add-up.ts";
import type { IncarnationAccount, Tally } from "../../../sim/engine/contract/counter-log.ts";
import { run } from "../../../sim/engine/run/run.ts";
import { talliesOfServer } from "../../../sim/cache/adapter/cache-accounts.ts";
import { cacheSystem } from "../../../sim/cache/cache.ts";
import { cachePlan } from "../../support/cache-plan.ts";
import { history, record } from "./history-builder.ts";

function life(tallies: readonly Tally[], told: Readonly<Record<string, number>> = {}, name = "n1@1") {
  const [machine, incarnation] = name.split("@") as [string, string];
  return {
    machine,
    incarnation: Number(incarnation),
    tallies,
    told: new Map(Object.entries(told)),
    peaks: [],
  } satisfies IncarnationAccount;
}

function summaries(accounts: readonly IncarnationAccount[], ...lines: readonly string[]): readonly string[] {
  return statisticsAddUp.check(record(history(...lines), { accounts })).map(({ summary }) => summary);
}

describe("a node's counter, compared with its journal,", () => {
  const hits = (count: number): Tally => ({ name: "hits", count, entries: ["hit", "stale-hit"] });

  test("is accepted if it equals the number of matching entries", () => {
    expect(summaries([life([hits(3)], { hit: 1, "stale-hit": 2, miss: 9 })])).toEqual([]);
    expect(summaries([life([hits(0)])])).toEqual([]);
  });

  test("is reported if it is higher or lower, separately for each incarnation", () => {
    expect(summaries([life([hits(2)], { hit: 3 }), life([hits(3)], { hit: 2 }, "n1@2")])).toEqual([
      "n1, in life 1, counted 2 hits, but its journal tells of 3",
      "n1, in life 2, counted 3 hits, but its journal tells of 2",
    ]);
  });
});

describe("a node's counter, compared with its clients' results,", () => {
  const hits = (count: number): Tally => ({
    name: "hits",
    count,
    answers: { kinds: ["get"], counts: ({ value }) => value !== null },
  });
  const operations = ["c1 set a 0..1", "c1 get a 2..3", "c1 get - 4..5", "c2 get a 2..3 on=n2"];

  test("is accepted if it equals the number of matching results", () => {
    expect(summaries([life([hits(1)])], ...operations)).toEqual([]);
  });

  test("is summed over the machine's incarnations", () => {
    expect(summaries([life([hits(1)]), life([hits(0)], {}, "n1@2")], ...operations)).toEqual([]);
    expect(summaries([life([hits(1)]), life([hits(1)], {}, "n1@2")], ...operations)).toEqual([
      "n1 counted 2 hits, but gave its clients 1",
    ]);
  });

  test("is reported if it is higher or lower", () => {
    expect(summaries([life([hits(0)])], ...operations)).toEqual([
      "n1 counted 0 hits, but gave its clients 1",
    ]);
    expect(summaries([life([hits(2)])], ...operations)).toEqual([
      "n1 counted 2 hits, but gave its clients 1",
    ]);
  });

  test.each([
    { name: "its client gave up", line: "c3 get - 10..560? error=deadline" },
    { name: "its machine crashed", line: "c3 get - 10..20? error=crashed" },
    { name: "the run ended", line: "c3 get - 10.." },
  ])("is accepted with or without an operation that got no response because $name", ({ line }) => {
    expect(summaries([life([hits(1)])], ...operations, line)).toEqual([]);
    expect(summaries([life([hits(2)])], ...operations, line)).toEqual([]);
    expect(summaries([life([hits(3)])], ...operations, line)).toHaveLength(1);
  });

  test("is a violation if it shows no errors although a client got a deadline error", () => {
    const errors: Tally = {
      name: "errors",
      count: 0,
      answers: { kinds: ["get"], counts: ({ result }) => result !== "ok" },
    };
    expect(summaries([life([errors])], "c1 get - 0..500? error=deadline")).toEqual([
      "n1 counted 0 errors, but gave its clients 1",
    ]);
  });

  test("ignores operations of other kinds and operations that reached no machine", () => {
    expect(summaries([life([hits(1)])], ...operations, "c3 get a 6..6! on=none", "c3 set b 7..8")).toEqual(
      [],
    );
  });
});

test("a cache that does not count its hits is reported against both its journal and its clients", async () => {
  const plan = cachePlan({
    operations: [
      { id: "a", client: "c1", atMs: 10, f: "set", key: "k", input: { value: "v" } },
      { id: "b", client: "c1", atMs: 100, f: "get", key: "k" },
    ],
  });
  const right = await run(plan, { system: cacheSystem, invariants: [statisticsAddUp] });
  expect(right.violations).toEqual([]);
  expect(right.record.accounts.map(({ tallies }) => tallies.length > 5)).toEqual([true, true, true]);

  const wrong = await run(plan, {
    system: {
      ...cacheSystem,
      boot(machine, of) {
        const node = cacheSystem.boot(machine, of);
        const tallies = (): readonly Tally[] =>
          (node.tallies?.() ?? []).map((tally) =>
            tally.name.startsWith("hits") ? { ...tally, count: 0 } : tally,
          );
        return { ...node, tallies };
      },
    },
    invariants: [statisticsAddUp],
  });
  expect(wrong.violations.map(({ summary }) => summary)).toEqual([
    "n1, in life 1, counted 0 hits, but its journal tells of 1",
    "n1 counted 0 hits near and far, but gave its clients 1",
  ]);
});

test("a server must count every GET, including those that share one read", () => {
  const counting = (hits: number, misses: number) =>
    summaries([life(talliesOfServer({ hits, misses }))], "c1 get a 0..5", "c2 get a 1..5", "c3 get - 6..7");
  expect(counting(2, 1)).toEqual([]);
  expect(counting(1, 1)).toEqual(["n1 counted 1 hits of GET, but gave its clients 2"]);
  expect(counting(2, 0)).toEqual(["n1 counted 0 misses of GET, but gave its clients 1"]);
});
