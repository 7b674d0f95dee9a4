import { expect, test } from "vitest";
import { levelNamed } from "../../../../sim/engine/check/transactions/isolation-levels.ts";
import { edn, sequence } from "../check-text.ts";
import { judge } from "./judge-text.ts";

const transfer = (amount: number | string, from = 0, to = 1): string =>
  `transfer {:from ${from}, :to ${to}, :amount ${amount}}`;
const ended = (type: string, call: string): string => edn(`1 invoke ${call}`, `1 ${type} ${call}`);
const read = (...balances: readonly (number | string)[]): string =>
  sequence(`read -> {${balances.map((balance, account) => `${account} ${balance}`).join(", ")}}`);

test("a read that shows a failed transfer breaks read committed", async () => {
  const text = (type: string) => read(60, 40) + ended(type, transfer(5)) + read(55, 45);
  const options = { expect: levelNamed("read-committed") };
  expect(await judge(text("fail"), options)).toMatchObject({ verdict: "violation", anomalies: ["G1a"] });
  expect(await judge(text("info"))).toMatchObject({ verdict: "valid" });
  expect(await judge(text("ok"))).toMatchObject({ verdict: "valid" });
  expect(await judge(read(60, 40) + sequence(transfer(2)) + read(55, 45))).toMatchObject({
    anomalies: ["garbage-read"],
  });
});

test("a stale read of balances is serializable but not strictly serializable", async () => {
  const text = read(60, 40) + ended("ok", transfer(5)) + read(60, 40);
  expect(await judge(text)).toMatchObject({
    anomalies: ["no-realtime-order"],
    levels: {
      serializable: "valid",
      "strong-snapshot-isolation": "invalid",
      "strict-serializable": "invalid",
    },
  });
  expect(await judge(text, { expect: "totals" })).toMatchObject({ verdict: "valid" });
});

test("two reads that each see only one of two transfers violate snapshot isolation", async () => {
  const text = sequence(transfer(1, 0, 1), transfer(1, 2, 3)) + read(4, 6, 5, 5) + read(5, 5, 4, 6);
  expect(await judge(text, { initial: { 0: 5, 1: 5, 2: 5, 3: 5 } })).toMatchObject({
    levels: { "snapshot-isolation": "invalid", "read-committed": "unknown" },
  });
});

test("a negative balance is a violation unless it is allowed", async () => {
  const text = read(3, 7) + sequence(transfer(5)) + read(-2, 12);
  expect(await judge(text)).toMatchObject({ verdict: "violation", anomalies: ["negative-balance"] });
  expect(await judge(text, { expect: "totals" })).toMatchObject({ verdict: "violation" });
  expect(await judge(text, { allowsOverdraft: true })).toMatchObject({ verdict: "valid" });
});

test.each([
  ["cents in floating point", [0.3, 0.1], 0.2, [0.3 - 0.2, 0.1 + 0.2], [0.2, 0.2]],
  ["decimals", ["1.10M", "0M"], "0.25M", ["0.85M", "0.25M"], ["0.86M", "0.24M"]],
  ["ratios", [1, 0], "1/3", ["2/3", "1/3"], ["1/3", "2/3"]],
  ["numbers beyond 2^53", ["9007199254740993N", 0], 1, ["9007199254740992", 1], ["9007199254740993", 1]],
])("bank amounts are compared exactly when given as %s", async (_, before, amount, right, wrong) => {
  const begun = read(...before) + sequence(transfer(amount));
  expect(await judge(begun + read(...right))).toMatchObject({ verdict: "valid" });
  expect(await judge(begun + read(...wrong))).toMatchObject({ verdict: "violation" });
});

test("the bank checker reads balances given as a list, and several banks given as [key value] pairs", async () => {
  const listed = (last: string) => sequence("read -> [6 4]", transfer(1), `read -> ${last}`);
  expect(await judge(listed("[5 5]"))).toMatchObject({ verdict: "valid" });
  expect(await judge(listed("[6 4]"))).toMatchObject({ verdict: "violation" });
  const keyed = (last: string) =>
    sequence(
      "read [:a nil] -> [:a {0 6, 1 4}]",
      "transfer [:a {:from 0, :to 1, :amount 1}]",
      `read [:a nil] -> [:a ${last}]`,
    );
  expect(await judge(keyed("{0 5, 1 5}"))).toMatchObject({ verdict: "valid" });
  expect(await judge(keyed("{0 6, 1 4}"))).toMatchObject({ verdict: "violation" });
});

test("the bank verdict is unknown when no serial order can be established", async () => {
  expect(await judge(sequence(transfer(5)))).toMatchObject({ verdict: "unknown" });
  expect(await judge(read(60, 40) + read(55, 45))).toMatchObject({ verdict: "unknown" });
  const right = read(60, 40) + sequence(transfer(5)) + read(55, 45);
  expect(await judge(right, { stepsMax: 1 })).toMatchObject({ verdict: "unknown" });
  expect(await judge(read(60, 40) + sequence(transfer(0), "interest 5") + read(55, 45))).toMatchObject({
    verdict: "unknown",
    notes: expect.stringContaining("not checked: interest") as string,
  });
  expect(await judge(sequence("transfer {:from 0, :to 1}"))).toMatchObject({ verdict: "refused" });
});

test("a bank history needs --order if its timestamps and line order give different verdicts", async () => {
  const text = edn(
    "0 invoke read @1",
    "0 ok read {0 60, 1 40} @2",
    `1 invoke ${transfer(5)} @7`,
    `1 ok ${transfer(5)} @8`,
    "0 invoke read @3",
    "0 ok read {0 60, 1 40} @4",
  );
  expect((await judge(text)).problem).toContain("say --order lines or --order times");
  expect(await judge(text, { order: "times" })).toMatchObject({ verdict: "valid" });
});
