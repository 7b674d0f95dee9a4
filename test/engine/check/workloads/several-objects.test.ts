import { expect, test } from "vitest";
import { checkRecording } from "../../../../sim/engine/check/check-recording.ts";
import type { CheckRecordingOptions } from "../../../../sim/engine/check/checked-recording.ts";
import type { Data } from "../../../../sim/engine/check/formats/recorded-history.ts";
import { levelNamed } from "../../../../sim/engine/check/transactions/isolation-levels.ts";
import { edn, sequence } from "../check-text.ts";

async function judge(text: string, options: CheckRecordingOptions = {}) {
  const checked = await checkRecording([new TextEncoder().encode(text)], "h", options);
  if (!checked.ok) throw new Error(JSON.stringify(checked.problems));
  const { report, transactions } = checked.value;
  return { verdict: report.verdict, anomalies: transactions?.anomalies };
}

test.each([
  ["add up", ["read -> {0 55, 1 45}", "transfer {:from 0, :to 1, :amount 5}", "read -> {0 50, 1 50}"], {}],
  ["have another total", ["read -> {0 60, 1 40}", "read -> {0 55, 1 40}"], { "wrong-total": 1 }],
  ["lack one", ["read -> {0 60, 1 40}", "read -> {0 100, 1 nil}"], { "missing-balance": 1 }],
  ["have a new one", ["read -> {0 60, 1 40}", "read -> {0 60, 1 40, 2 0}"], { "unexpected-account": 1 }],
])(
  "the bank checker reports an anomaly only if the total or the set of accounts changes: balances that %s",
  async (_, calls, anomalies) => {
    const verdict = Object.keys(anomalies).length === 0 ? "valid" : "violation";
    expect(await judge(sequence(...calls))).toEqual({ verdict, anomalies });
  },
);

test("bank balances that do not sum to --initial are a violation, but give the verdict unknown under read committed", async () => {
  const text = sequence(
    "read -> {0 24, 1 24}",
    "transfer {:from 0, :to 1, :amount 4}",
    "read -> {0 20, 1 28}",
  );
  expect(await judge(text)).toMatchObject({ verdict: "valid" });
  expect(await judge(text, { initial: 50 })).toMatchObject({ anomalies: { "wrong-total": 2 } });
  expect(await judge(text, { initial: { 0: 25, 1: 25 } })).toMatchObject({ verdict: "violation" });
  const expectCommitted = { initial: 50, expect: levelNamed("read committed") };
  expect(await judge(text, expectCommitted)).toMatchObject({ verdict: "unknown" });
});

test("a read that has a later write but lacks an earlier one is a G-single anomaly", async () => {
  const text = sequence("write 1", "write 2", "read -> [2 7]");
  expect(await judge(text)).toEqual({ verdict: "violation", anomalies: { "G-single-item-process": 1 } });
  expect(await judge(sequence("write 1", "write 2", "read -> [2 1]"))).toMatchObject({ verdict: "valid" });
  const withoutProcesses = text.replaceAll(":process 0, ", "");
  expect(await judge(withoutProcesses)).toMatchObject({ anomalies: { "G-single-item-realtime": 1 } });
});

test("a set that loses an add is serializable but not strictly serializable", async () => {
  const lost = sequence("add 1", "read -> []");
  expect(await judge(lost)).toMatchObject({ verdict: "violation" });
  expect(await judge(lost, { expect: levelNamed("serializable") })).toMatchObject({ verdict: "valid" });
  expect(await judge(lost, { expect: levelNamed("strict serializable") })).toMatchObject({
    verdict: "violation",
  });
  const invented = sequence("add 1", "read -> [1 2]");
  expect(await judge(invented, { expect: levelNamed("serializable") })).toMatchObject({
    verdict: "violation",
  });
  const failed = edn("0 invoke add 1", "0 fail add 1", "0 invoke read", "0 ok read [1]");
  expect(await judge(failed, { expect: levelNamed("serializable") })).toMatchObject({
    anomalies: { G1a: 1 },
  });
});

test("a set starts with the elements in --initial, and losing one is a violation", async () => {
  const level = levelNamed("strict-serializable");
  const check = async (initial: Data | undefined, ...reads: readonly string[]) => {
    const text = sequence("add 3", ...reads.map((found) => `read nil -> ${found}`));
    const checked = await checkRecording([new TextEncoder().encode(text)], "h", { expect: level, initial });
    return checked.ok ? checked.value.report.verdict : checked.problems[0]?.message;
  };
  expect(await check(undefined, "[1 2 3]")).toBe("violation");
  expect(await check([1, 2], "[1 2 3]")).toBe("valid");
  expect(await check([1, 2], "[1 3]")).toBe("violation");
  expect(await check(1, "[1 3]")).toBe("--initial: expected a list of values, as [1 2], got 1");
});

test("the bank checker accepts correct balances with cents despite floating-point rounding", async () => {
  const reads = ["read -> {0 0.30M, 1 0}", "read -> {0 0.10M, 1 0.20M}", "read -> {0 1000.40M, 1 -1000.10M}"];
  const totals = { expect: "totals", allowsOverdraft: true } as const;
  expect(await judge(sequence(...reads), totals)).toMatchObject({ verdict: "valid" });
  expect(await judge(sequence(...reads.toReversed()), totals)).toMatchObject({ verdict: "valid" });
  expect(await judge(sequence(...reads, "read -> {0 0.10M, 1 0.21M}"))).toMatchObject({
    anomalies: { "wrong-total": 1 },
  });
  const large = sequence("read -> {0 4000000000000000, 1 1}", "read -> {0 4000000000000000, 1 0}");
  expect(await judge(large)).toMatchObject({ verdict: "violation" });
});

/** The same events, each with a key. */
const about = (key: string, ...calls: readonly string[]) =>
  sequence(...calls).replaceAll("{:process", `{:key :${key}, :process`);

test("a history of several sets or banks is checked separately for each key", async () => {
  const strict = { expect: levelNamed("strict serializable") };
  const one = about("a", "add 1", "read -> [1]");
  expect(await judge(one + about("b", "add 2", "read -> [2]"), strict)).toMatchObject({ verdict: "valid" });
  expect(await judge(one + about("b", "add 2", "read -> [1 2]"), strict)).toMatchObject({
    anomalies: { "garbage-read": 1 },
  });
  const paired = (found: string) => sequence("add [:a 1]", "add [:b 2]", `read [:a nil] -> [:a ${found}]`);
  expect(await judge(paired("[1]"), strict)).toMatchObject({ verdict: "valid" });
  expect(await judge(paired("[]"), strict)).toMatchObject({ verdict: "violation" });
  // Counters.
  expect(await judge(paired("1"), strict)).toMatchObject({ verdict: "linearizable" });
  // Where reads ask for no key, that of an add is only its name.
  expect(await judge(about("a", "add 1") + sequence("read -> [1]"), strict)).toMatchObject({
    verdict: "valid",
  });

  const banks = about("a", "read -> {0 60, 1 40}") + about("b", "read -> {0 5, 1 5}");
  expect(await judge(banks)).toMatchObject({ verdict: "valid" });
  expect(await judge(banks + about("b", "read -> {0 5, 1 4}"))).toMatchObject({
    anomalies: { "wrong-total": 1 },
  });
});

test("a history's workload is detected even if its first read comes after 900 operations", async () => {
  const values = Array.from({ length: 900 }, (_, value) => value);
  const all = (f: string) => values.map((value) => `${f} ${value}`);
  const withoutLast = `read -> [${values.slice(0, -1).join(" ")}]`;
  const serializable = { expect: levelNamed("serializable") };
  expect(await judge(sequence(...all("add"), withoutLast), serializable)).toMatchObject({ verdict: "valid" });
  expect(await judge(sequence(...all("write"), withoutLast), serializable)).toMatchObject({
    verdict: "valid",
  });
  // A remove is no add.
  const removed = sequence("read -> []", ...all("add"), "remove 899", withoutLast);
  expect(await judge(removed, { expect: levelNamed("strict serializable") })).toMatchObject({
    verdict: "linearizable",
  });
  const killed = edn("killer invoke kill", "killer info kill");
  const late = sequence("read -> []", ...all("add")) + killed + sequence(withoutLast);
  expect(await judge(late, serializable)).toMatchObject({ verdict: "valid" });
});
