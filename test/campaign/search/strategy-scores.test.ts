import { expect, test } from "vitest";
import { bugs } from "../../../scenarios/bugs/index.ts";
import type { Bug } from "../../../sim/cache/bugs/bug.ts";
import { type BugReport, huntAll, rangeOf } from "../../../sim/cache/bugs/hunt-all.ts";
import type { Hunt } from "../../../sim/cache/bugs/hunt.ts";
import { scoreStrategies } from "../../../sim/cache/bugs/strategy-scores.ts";
import { toyScenario } from "./toy-harness.ts";

const bug = bugs[0] as Bug;

function huntOf(elapsedMs: number, range: number): Hunt {
  const detection = { seed: 1, broken: ["linearizable"], operations: 1, faults: 0 };
  return { seeds: rangeOf(range, 9), seedsRun: 2, elapsedMs, detection, falseAlarms: [], isComplete: true };
}

const reportOf = (strategy: string, times: readonly number[]): BugReport => ({
  bug,
  strategy,
  hunts: times.map(huntOf),
});

test("a search strategy's relative time is a geometric mean, so one long search does not dominate it", () => {
  const [, other] = scoreStrategies([reportOf("random", [10, 1000]), reportOf("pct", [40, 250])]);
  expect(other).toMatchObject({ strategy: "pct", hunts: 2, found: 2, seeds: 4, ms: 290 });
  expect(other?.ratio).toEqual({ mean: expect.closeTo(1), interval: null });
});

test("the confidence interval of a search strategy's speed ratio is two standard errors on each side, on a log scale", () => {
  const times = Array.from({ length: 10 }, (_, range) => Math.exp(range % 2 === 0 ? 3 : -3));
  const ones = times.map(() => 1);
  const [, other] = scoreStrategies([reportOf("random", ones), reportOf("pct", times)]);
  expect(other?.ratio?.interval).toEqual([expect.closeTo(Math.exp(-2)), expect.closeTo(Math.exp(2))]);
});

test("after an interruption, search strategies are scored only on the searches that all of them completed", () => {
  const scores = scoreStrategies([reportOf("random", [10, 20]), reportOf("pct", [5])]);
  expect(scores.map(({ hunts, ms }) => [hunts, ms])).toEqual([
    [1, 10],
    [1, 5],
  ]);
  expect(scoreStrategies([reportOf("random", [10]), reportOf("pct", [])])[1]?.ratio).toBeNull();
});

test("comparing search strategies alternates which one runs first in each seed range", async () => {
  const asked: string[] = [];
  const reports = await huntAll({
    bugs: [bug],
    scenarioOf: () => toyScenario("one"),
    strategies: ["random", "pct"],
    ranges: 2,
    seedsMax: 9,
    hunters: {
      workerCount: 1,
      hunt({ scenario, seeds }) {
        asked.push(`${scenario.strategy} ${seeds.first}`);
        return Promise.resolve({ ...huntOf(1, 0), seeds });
      },
      stop() {},
      close: () => Promise.resolve(),
    },
  });
  expect(asked).toEqual(["random 1", "pct 1", "pct 1000001", "random 1000001"]);
  expect(reports.map(({ strategy, hunts }) => [strategy, hunts.map(({ seeds }) => seeds.first)])).toEqual([
    ["random", [1, 1_000_001]],
    ["pct", [1, 1_000_001]],
  ]);
});
