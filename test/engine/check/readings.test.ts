import { describe, expect, test } from "vitest";
import { formatByName } from "../../../sim/engine/check/formats/history-format.ts";
import { check, edn, NOTHING_READ } from "./check-text.ts";

describe("the order of events in a history", () => {
  const first = [
    "0 invoke write 1 @1000",
    "0 ok write 1 @2000",
    "0 invoke write 2 @5000",
    "0 ok write 2 @6000",
  ];
  const second = ["1 invoke read @3000", "1 ok read 1 @4000"];
  const stale = ["1 invoke read @7000", "1 ok read 1 @8000"];

  test("must be chosen with --order if line order and timestamps give different verdicts", async () => {
    const joined = edn(...first, ...second);
    expect(await check(joined)).toBe(
      "5: line 5 has an earlier timestamp than line 4 (and 1 more like it): in line order the history is a " +
        "violation, in timestamp order linearizable; say --order lines or --order times",
    );
    expect(await check(joined, { order: "lines" })).toMatchObject({ verdict: "violation", order: "lines" });
    expect(await check(joined, { order: "times" })).toMatchObject({
      verdict: "linearizable",
      order: "times",
    });
  });

  test("must also be chosen with --order in a history with TTLs", async () => {
    const withTtl = (...lines: readonly string[]) =>
      edn(...lines).replace(":f :write", ":ttl-ms 5000, :f :write");
    const joined = withTtl(...first, ...second);
    expect(await check(joined)).toMatch(/say --order lines or --order times$/);
    expect(await check(joined, { order: "lines" })).toMatchObject({ verdict: "violation" });
    expect(await check(joined, { order: "times" })).toMatchObject({ verdict: "linearizable" });
    // Of events with one time the lines tell the order.
    const coarse = [...first, ...second].map((line) => line.replace(/@\d+/, "@1000"));
    expect(await check(withTtl(...coarse))).toMatchObject({ verdict: "violation" });
    // The times still say when a value may be gone.
    const options = { order: "lines", dialect: { nilRead: "absent" } } as const;
    const missed = (ns: number) =>
      withTtl(
        "1 invoke read @9000",
        "1 ok read @9500",
        ...first.slice(0, 2),
        "1 invoke read @3000",
        `1 ok read @${ns}`,
      );
    expect(await check(missed(5_000_000_000), options)).toMatchObject({ verdict: "violation" });
    expect(await check(missed(5_000_001_000), options)).toMatchObject({ verdict: "linearizable" });
  });

  test("must be chosen by the user if the history is linearizable in line order but not in timestamp order", async () => {
    const joined = edn(...stale, ...first).replace(":value 1, :time 8000", ":value nil, :time 8000");
    expect(await check(joined, { dialect: { nilRead: "absent" } })).toMatch(
      /^3: line 3 has an earlier timestamp .* in line order the history is linearizable, in timestamp order a violation/,
    );
  });

  test("gets only a note if lines and timestamps disagree but the verdict is the same", async () => {
    const late = edn(
      "0 invoke write 1 @1000",
      "1 invoke read @1002",
      "2 invoke read @1001",
      "0 ok write 1 @2000",
    );
    expect(await check(late)).toMatchObject({
      verdict: "linearizable",
      order: "lines",
      notes: [
        "line 3 has an earlier timestamp than line 2: the verdict is the same in line order and in timestamp order.",
        NOTHING_READ,
      ],
    });
    expect(await check(late, { order: "lines" })).toMatchObject({ notes: [NOTHING_READ] });
  });

  test("follows the timestamps with --order times, even if the lines are reversed", async () => {
    const newestFirst = edn(...[...first, ...stale].toReversed());
    expect(await check(newestFirst)).toMatch(
      /^1: process 1 returns from read, .* --order times sorts them by timestamp/,
    );
    expect(await check(newestFirst, { order: "times" })).toMatchObject({ verdict: "violation" });
  });

  test("cannot be taken from timestamps if some lines have none", async () => {
    const some = edn(...first, ...second, "2 invoke read");
    expect(await check(some)).toMatch(/^5: .* and some lines have no time; --order lines/);
    expect(await check(some, { order: "times" })).toBe(
      "7: the event has no :time, which --order times needs",
    );
  });

  test.each([
    ["nanoseconds", "1000", "900"],
    ["nanoseconds since 1970", "1740823201001000100", "1740823201001000000"],
    ["dates", '#inst "2025-03-01T00:00:00.100-00:00"', '"2025-03-01T01:00:00+02:00"'],
  ])("gets a note if it contradicts the timestamps, given as %s", async (_, later, earlier) => {
    const text = `{:process 0 :type :invoke :f :read :time ${later}} {:process 1 :type :invoke :f :read :time ${earlier}}`;
    expect(await check(text)).toMatchObject({
      notes: [expect.stringMatching(/^line 1 has an earlier timestamp/), NOTHING_READ],
    });
  });

  test("is checked against the log timestamps in concatenated Jepsen logs", async () => {
    const log = (time: string, event: string): string =>
      `${time}{GMT}\tINFO\t[jepsen worker 0] jepsen.util: ${event}\n`;
    const writes = [
      "0\t:invoke\t:write\t1",
      "0\t:ok\t:write\t1",
      "0\t:invoke\t:write\t2",
      "0\t:ok\t:write\t2",
    ];
    const joined =
      writes.map((event, index) => log(`2024-02-29 23:59:5${2 * index},000`, event)).join("") +
      log("2024-02-29 23:59:53,000", "1\t:invoke\t:read\tnil") +
      log("2024-02-29 23:59:53,500", "1\t:ok\t:read\t1");
    expect(await check(joined)).toMatch(/^5: .* a violation, in timestamp order linearizable/);
  });

  test("must be chosen with --order if :index goes backwards and there are no timestamps", async () => {
    const event = (index: number, rest: string): string => `{:index ${index}, :process 0, ${rest}}\n`;
    const one = event(0, ":type :invoke, :f :write, :value 1") + event(1, ":type :ok, :f :write, :value 1");
    expect(await check(one)).toMatchObject({ verdict: "linearizable" });
    expect(await check(one + one)).toMatch(/^3: its index is 0, but that of line 2 is 1: .*--order lines/);
    expect(await check(one + one, { order: "lines" })).toMatchObject({ verdict: "linearizable" });
  });
});

describe("keys given as [key value] pairs", () => {
  const call = (process: number, f: string, value: string, answer = value): string[] => [
    `${process} invoke ${f} ${value}`,
    `${process} ok ${f} ${answer}`,
  ];

  test.each([
    [
      "a queue",
      [
        ...call(0, "enqueue", "[1 7]"),
        ...call(1, "enqueue", "[2 8]"),
        ...call(2, "dequeue", "[2 nil]", "[2 8]"),
      ],
    ],
    ["a counter", [...call(0, "add", "[1 5]"), ...call(0, "read", "[2 nil]", "[2 0]")]],
    [
      "a set",
      [...call(0, "add", "[1 5]"), ...call(0, "add", "[2 6]"), ...call(0, "read", "[1 nil]", "[1 [5]]")],
    ],
    ["a lock", [...call(0, "acquire", "[1 nil]"), ...call(1, "acquire", "[2 nil]")]],
    [
      "a register with cas",
      [...call(0, "write", "[1 5]"), ...call(1, "read", "[2 nil]"), ...call(0, "cas", "[1 [5 6]]")],
    ],
  ])("are detected in %s", async (_, lines) => {
    expect(await check(edn(...lines))).toMatchObject({ verdict: "linearizable", keys: "pairs", keyCount: 2 });
  });

  test("are not assumed for a register whose values are pairs", async () => {
    const plain = edn(
      ...call(0, "write", "[1 5]"),
      ...call(1, "read", "nil", "[1 5]"),
      ...call(1, "cas", "[[1 5] [2 5]]"),
    );
    expect(await check(plain)).toMatchObject({ verdict: "linearizable", keys: "none", keyCount: 1 });
    expect(await check(edn(...call(0, "cas", "[nil 1]"), ...call(0, "cas", "[1 nil]")))).toMatchObject({
      verdict: "linearizable",
      keys: "none",
    });
  });

  test("are not inferred from a history whose set members or register values merely happen to be pairs", async () => {
    const members = edn(
      ...call(0, "add", "[1 2]"),
      ...call(0, "add", "[1 3]"),
      ...call(1, "read", "nil", "[[1 2] [1 3]]"),
    );
    expect(await check(members)).toMatchObject({ verdict: "linearizable", keys: "none", notes: [] });
    const first = edn(...call(0, "write", "[1 nil]"), ...call(1, "read", "nil", "[1 nil]"));
    expect(await check(first)).toMatchObject({ verdict: "linearizable", keys: "none" });
  });

  test("must be chosen with --keys if they are ambiguous and change the verdict", async () => {
    const locks = edn(...call(0, "acquire", '[1 "a"]'), ...call(1, "acquire", '[2 "b"]'));
    expect(await check(locks)).toBe(
      "1: each value is a pair, perhaps of a key and a value: without keys the history is a violation, with keys " +
        "linearizable; say --keys none or --keys pairs",
    );
    expect(await check(locks, { keys: "pairs" })).toMatchObject({ verdict: "linearizable", keyCount: 2 });
    expect(await check(locks, { keys: "none" })).toMatchObject({ verdict: "violation", keyCount: 1 });
    const writes = edn(...call(0, "enqueue", "[1 7]"));
    expect(await check(writes)).toMatchObject({
      verdict: "linearizable",
      notes: [expect.stringContaining("the same"), NOTHING_READ],
    });
  });

  test("are suggested in a note if reading the values as pairs would make a failing queue history linearizable", async () => {
    const text = edn(
      ...call(0, "enqueue", "[1 7]"),
      ...call(0, "enqueue", "[2 8]"),
      ...call(1, "dequeue", "nil", "[2 8]"),
    );
    const note =
      "each value is a pair, perhaps of a key and a value: with keys the history is linearizable (--keys pairs).";
    expect(await check(text)).toMatchObject({ verdict: "violation", notes: [note] });
    expect(await check(text, { keys: "pairs" })).toMatchObject({ verdict: "linearizable", keyCount: 2 });
  });

  test("are required in every operation with --keys pairs", async () => {
    expect(await check(edn(...call(0, "write", "5")), { keys: "pairs" })).toBe(
      "1: the write is not called with a pair of key and value, but with 5",
    );
  });
});

test("the report counts numbered and named clients, and nemesis events separately", async () => {
  const text = edn(
    ":nemesis info start",
    "0 invoke write 1",
    '"till-2" invoke read',
    ":nemesis info start :done",
    '"till-2" ok read 9',
  );
  expect(await check(text)).toEqual({
    verdict: "violation",
    keyCount: 1,
    model: "register",
    clientCount: 2,
    keys: "none",
    order: "lines",
    initial: "null",
    nemesisEventCount: 2,
    notes: [],
  });
  expect(await check(edn(":nemesis info start"))).toBe(
    "1: the history has no operations, only 1 event of the nemesis",
  );
});

test("a process with only :info events is not a client, but a client's return without a call is an error", async () => {
  const remarks = edn("0 invoke write 1", "killer info kill", "killer info heal");
  expect(await check(remarks)).toMatchObject({ clientCount: 1, nemesisEventCount: 2 });
  const lost = edn("a info write 1", "a invoke read", "a ok read 1");
  expect(await check(lost)).toBe("1: process a returns from write, which it has not called");
});

test("a failed cas with an error such as connection-refused does not count as a mismatch", async () => {
  const log = (end: string): string =>
    [
      "0\t:invoke\t:write\t1",
      "0\t:ok\t:write\t1",
      "0\t:invoke\t:cas\t[1 2]",
      `0\t:fail\t:cas\t[1 2]${end}`,
      "",
    ].join("\n");
  expect(await check(log(""))).toMatchObject({ verdict: "violation" });
  expect(await check(log("\t:connection-refused"))).toMatchObject({ verdict: "linearizable" });
});

test("a wrong --format is rejected with a suggestion of the right one", async () => {
  const log = "0\t:invoke\t:write\t1\n0\t:ok\t:write\t1\n";
  expect(await check(log, { format: formatByName("json") })).toMatch(/; it looks like --format jepsen$/);
});
