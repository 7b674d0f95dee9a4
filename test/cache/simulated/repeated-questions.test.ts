import { expect, test } from "vitest";
import { askingAgain } from "../../../sim/cache/monitors/repeated-questions.ts";
import type { Operation } from "../../../src/replication/operation.ts";
import type { Policy } from "../../../src/policies/policy.ts";
import type { PolicyKit } from "../../../src/replication/policy-kit.ts";

/** Asks, asks again at these moments, and gives up at the last one. Returns what is said about it. */
const problemsOf = (...repeatedMs: readonly number[]): readonly string[] => problemsIn({}, repeatedMs);

/** @param epochs the configuration that the node has from some of the moments on */
function problemsIn(
  epochs: Readonly<Record<number, number>>,
  repeatedMs: readonly number[],
): readonly string[] {
  let monoMs = 0;
  let end = (): void => {};
  const call = { isOver: false, epoch: 1, request: { request: 1 }, resend() {} };
  const kit = {
    self: "n1",
    clock: { now: () => ({ monoMs }) },
    timing: { retryMs: 100, retryMsMax: 400, graceMs: 60_000 },
    gather: () => call,
  } as unknown as PolicyKit;
  const context = { defer: (finalizer: () => void) => (end = finalizer) };
  const operation = { id: "n1@1#1", startedMonoMs: 0, gather: call, context } as unknown as Operation;
  const problems: string[] = [];
  const policy = { create: (given: PolicyKit) => given } as unknown as Policy;
  const followed = askingAgain(policy, { faults: [] }, (problem) => problems.push(problem));
  (followed.create(kit) as unknown as PolicyKit).gather(operation, {} as never);
  for (const [place, atMs] of repeatedMs.entries()) {
    monoMs = atMs;
    call.epoch = epochs[atMs] ?? call.epoch;
    if (place < repeatedMs.length - 1) call.resend();
    else end();
  }
  return problems;
}

test("who lacks answers asks again, soon at first and then more slowly", () => {
  expect(problemsOf(100, 250, 550, 900, 1000)).toEqual([]);
  expect(problemsOf(300, 400)).toEqual(["n1 lacked answers to n1@1#1, and did not ask again for 300 ms"]);
  expect(problemsOf(100, 2000)).toEqual(["n1 lacked answers to n1@1#1, and did not ask again for 1900 ms"]);
  expect(problemsOf(100, 110, 200)).toEqual([
    "n1 asked again for answers to n1@1#1 after no more than 10 ms",
  ]);
});

test("who goes on to other members asks them at once", () => {
  expect(problemsIn({ 390: 2 }, [100, 390, 600])).toEqual([]);
  expect(problemsIn({ 390: 2 }, [100, 390, 900])).toHaveLength(1);
});
