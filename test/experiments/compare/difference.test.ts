import { expect, test } from "vitest";
import { planWith, subjectIn } from "../../../sim/experiments/compare/build.ts";
import { tallyDifferences } from "../../../sim/experiments/compare/compare-all.ts";
import { differenceBetween } from "../../../sim/experiments/compare/difference.ts";
import type { Operation } from "../../../sim/engine/contract/history.ts";
import type { Plan } from "../../../sim/engine/contract/plan.ts";
import type { Job } from "../../../sim/engine/registry/job.ts";
import type { RunEnding } from "../../../sim/engine/trace/determinism.ts";

const read: Operation = {
  id: "c1#1",
  client: "c1",
  machine: "n1",
  key: "k1",
  kind: "get",
  value: "v1",
  ttlMs: null,
  callUs: 10,
  returnUs: 20,
  deadlineUs: 1000,
  result: "ok",
  error: null,
};

/** The end of a run in which clients did this. */
function ending(history: readonly Operation[], broken: readonly string[] = [], seen = 1): RunEnding {
  const violations = broken.map((invariant) => ({ invariant, summary: "it broke" }));
  const outcome = { violations, record: { history } };
  const results = JSON.stringify([history, broken]);
  return { elapsedMs: 1, error: null, outcome, fingerprint: { digest: "d", seen, results } } as never;
}

test("comparing two identical runs reports no difference", () => {
  expect(differenceBetween(ending([read]), ending([read]))).toBeNull();
});

test("comparing two runs reports the most important difference, from violations down to internal events", () => {
  const other: Operation = { ...read, value: null, returnUs: 30 };
  expect(differenceBetween(ending([read]), ending([other], ["linearizable"]))).toEqual({
    kind: "checks",
    summary: "broken now: linearizable: it broke",
  });
  expect(differenceBetween(ending([read], ["regular"]), ending([read]))).toEqual({
    kind: "checks",
    summary: "no longer broken: regular: it broke",
  });
  expect(differenceBetween(ending([read]), ending([other]))).toEqual({
    kind: "answers",
    before: read,
    now: other,
  });
  const later: Operation = { ...read, returnUs: 300 };
  expect(differenceBetween(ending([read]), ending([later]))).toEqual({
    kind: "times",
    before: read,
    now: later,
  });
  expect(differenceBetween(ending([read]), ending([read], [], 2))).toEqual({
    kind: "inside",
    summary: "machines sent or wrote something else",
  });
});

test("comparing two runs reports an operation that occurs in only one of them", () => {
  const second: Operation = { ...read, id: "c1#2" };
  expect(differenceBetween(ending([read, second]), ending([read]))).toMatchObject({
    before: second,
    now: null,
  });
  expect(differenceBetween(ending([read]), ending([read, second]))).toMatchObject({
    before: null,
    now: second,
  });
});

test("a run that throws differs from a run that finishes, but not from one with the same error", () => {
  const stuck: RunEnding = { elapsedMs: 1, outcome: null, fingerprint: null, error: new Error("no end") };
  expect(differenceBetween(ending([read]), stuck)).toEqual({
    kind: "checks",
    summary: "before, the run came to its end; now it ended with Error: no end",
  });
  expect(differenceBetween(stuck, { ...stuck, elapsedMs: 2 })).toBeNull();
});

test("errors that differ only in stack trace paths count as the same response", () => {
  const failed = (file: string): Operation => ({
    ...read,
    result: "indeterminate",
    error: `HTTP 500 Error: no connection\n    at pay (${file}:12:5)\n    at next (${file}:4:1)`,
  });
  const difference = differenceBetween(ending([failed("/old/shop.ts")]), ending([failed("/new/a/shop.ts")]));
  expect(difference?.kind).toBe("inside");
});

test("a test plan is pointed at the build to compare, given as a release folder or as a system or policy file", () => {
  const plan = { system: "cache", policy: "abd", cluster: { machines: ["n1"] } } as unknown as Plan;
  const folder = { path: "../before", content: "0123456789abcdef" };
  expect(planWith(plan, folder)).toEqual({
    ...plan,
    cluster: { machines: ["n1"], release: "compared" },
    releases: { compared: folder },
  });
  const own = { ...plan, system: "./shop.ts", policy: "./shop.ts#hasty" };
  const file = { path: "./old.ts", content: "0123456789abcdef" };
  expect(planWith(own, file)).toEqual({ ...own, system: "./old.ts", policy: "./old.ts#hasty" });
  expect(subjectIn("./old.ts#sound", "./shop.ts#hasty")).toBe("./old.ts#sound");
  expect(planWith({ ...plan, policy: "./mine.ts" }, file)).toEqual({ ...plan, policy: "./old.ts" });
});

test("a build comparison shows as its example the lowest seed with the most serious kind of difference", () => {
  const job = { scenario: { name: "calm" }, policy: "abd" } as unknown as Job;
  const inside = { kind: "inside", summary: "i" } as const;
  const checks = { kind: "checks", summary: "c" } as const;
  const compared = [
    { job, seed: 3, difference: checks },
    { job, seed: 1, difference: inside },
    { job, seed: 2, difference: checks },
    { job, seed: 4, difference: null },
  ];
  expect(tallyDifferences([job, { ...job }], compared)).toEqual([
    {
      job,
      seedCount: 4,
      counts: { checks: 2, answers: 0, times: 0, inside: 1 },
      first: { seed: 2, difference: checks },
    },
  ]);
});
