import { expect, test } from "vitest";
import { knownNames } from "../../../sim/cli/known.ts";
import { renderProblem } from "../../../sim/engine/plan/load/load-problem.ts";
import { loadStudy } from "../../../sim/experiments/study/load-study.ts";
import { bisectRate } from "../../../sim/experiments/study/safe-load.ts";
import { defined } from "../../support/defined.ts";

const RANGE = { from: 10, to: 1000, precision: 0.1 };

test.each([0.001, 0.02, 0.1, 1])(
  "bisecting the request rate finds a passing and a failing rate within a fraction %d of each other",
  async (precision) => {
    for (let limit = 10; limit < 1000; limit *= 1.03) {
      const { passed, failed } = await bisectRate({ ...RANGE, precision }, async (rate) => rate <= limit);
      expect(passed).toBeLessThanOrEqual(limit);
      expect(failed).toBeGreaterThan(limit);
      expect(failed).toBeLessThanOrEqual(defined(passed) * (1 + precision));
    }
  },
);

test("bisecting the request rate reports no limit outside the range, and stops at a run without a verdict", async () => {
  expect(await bisectRate(RANGE, async () => true)).toEqual({ passed: 1000, failed: null });
  expect(await bisectRate(RANGE, async () => false)).toEqual({ passed: null, failed: 10 });
  expect(await bisectRate(RANGE, async (rate) => rate <= 100 || { problem: "hung" })).toEqual({
    passed: 100,
    failed: null,
    problem: "hung",
  });
});

test.each([
  ["{ from: 9/s, to: 3/s }", "{ rate: 5/s }", "expected a higher rate"],
  ["{ from: fast, to: 3/s }", "{ rate: 5/s }", "expected operations per second"],
  ["{ from: 1/s, to: 3/s }", "{ keys: 3 }", "add a rate"],
  ["{ from: 1/s, to: 900k/s }", "{ rate: 5/s }", "safeLoad.to"],
  ["{ from: 1/s, to: 3/s, under: [calm] }", "{ rate: 5/s }", "calm"],
])(
  "a search for the highest safe request rate in %s with the workload %s is rejected",
  (safeLoad, workload, message) => {
    const text = `{ name: s, story: Why., policies: [abd], scenario: { workload: ${workload} }, safeLoad: ${safeLoad} }`;
    const loaded = loadStudy(text, "s.yaml", knownNames);
    expect(loaded.ok ? "" : loaded.problems.map(renderProblem).join("\n")).toContain(message);
  },
);
