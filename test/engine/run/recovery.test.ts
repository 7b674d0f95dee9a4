import { expect, test } from "vitest";
import type { Operation } from "../../../sim/engine/contract/history.ts";
import type { Plan } from "../../../sim/engine/contract/plan.ts";
import { recoveryUs } from "../../../sim/engine/run/collect.ts";

const plan = { faults: [{ endMs: 10 }, { endMs: 4 }] } as Plan;

function history(...operations: readonly [Operation["result"], number, number][]): Operation[] {
  return operations.map(([result, callUs, returnUs]) => ({ result, callUs, returnUs }) as Operation);
}

test("recovery time ignores failures before the end of the last fault", () => {
  expect(recoveryUs(history(["fail", 1000, 10_000], ["ok", 12_000, 13_000]), plan)).toBe(0);
  expect(recoveryUs([], plan)).toBe(0);
});

test("recovery time ends with the last unsuccessful operation, whenever it was called", () => {
  const calls = history(["ok", 11_000, 12_000], ["indeterminate", 9000, 14_000], ["ok", 15_000, 16_000]);
  expect(recoveryUs(calls, plan)).toBe(4000);
});

test("recovery time is null without a success after the last failure", () => {
  expect(recoveryUs(history(["ok", 13_000, 16_000], ["fail", 12_000, 14_000]), plan)).toBeNull();
  expect(recoveryUs(history(["ok", 13_000, 16_000], ["indeterminate", 12_000, Infinity]), plan)).toBeNull();
});
