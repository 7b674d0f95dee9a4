import { join } from "node:path";
import { expect, test } from "vitest";
import { regressionsFor } from "../../sim/cli/commands/run/search/replay-saved-plans.ts";
import { regressionStore } from "../../sim/campaign/search/plan-store.ts";
import { loadedScenario } from "../support/scenario-files.ts";

const cwd = process.cwd();
const allCount = regressionStore(join(cwd, "scenarios/regressions")).files().length;

async function selected(policy: string, words: string[], flags = {}) {
  const jobs = [{ scenario: loadedScenario("pause-primary"), policy, file: "scenarios/pause-primary.yaml" }];
  return (await regressionsFor(jobs, flags, words, cwd)).map(({ plan }) => plan.scenario);
}

test('a campaign that names no scenario, or "*", replays every saved regression plan of the cache', async () => {
  expect(await selected("abd", [])).toHaveLength(allCount);
  expect(await selected("abd", ["*"])).toHaveLength(allCount);
});

test("a scenario name or tag selects only the regression plans of those scenarios", async () => {
  const named = await selected("abd", ["pause-primary"]);
  expect(new Set(named)).toEqual(new Set(["pause-primary"]));
  expect(await selected("abd", [], { tag: ["machines"] })).toEqual(named);
});

test.each(["./examples/counter.ts#sound", "./my-policy.ts"])(
  "a campaign of %s replays none of the built-in cache's regression plans",
  async (policy) => {
    expect(await selected(policy, [])).toEqual([]);
  },
);

test("--regressions all and --regressions none override the selection of regression plans", async () => {
  expect(await selected("./my-policy.ts", ["calm"], { regressions: "all" })).toHaveLength(allCount);
  expect(await selected("abd", [], { regressions: "none" })).toEqual([]);
});
