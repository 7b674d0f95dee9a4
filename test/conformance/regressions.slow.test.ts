import { expect, test } from "vitest";
import { knownInvariants as invariants } from "../../sim/cache/invariants/index.ts";
import { readRegression, replayRegression } from "../../sim/engine/regressions/regressions.ts";
import { regressionStore } from "../../sim/campaign/search/plan-store.ts";
import { runKept } from "../../sim/engine/regressions/run-kept.ts";
import { variationCountOf } from "../../sim/engine/regressions/variations.ts";
import { regressionFailures } from "../../tools/faults/search.ts";
import { systems } from "../../sim/cli/library/systems.ts";
import { REGRESSION_FOLDERS } from "../fuzz/folders.ts";
import { seedCount } from "../support/depth.ts";

const registry = { systems, invariants };
const files = REGRESSION_FOLDERS.flatMap((folder) => regressionStore(folder).files());

test.each(files)("%s has its expected result, and its run makes every choice that it sets", async (file) => {
  const loaded = readRegression(file, registry);
  if (!loaded.ok) throw new Error(JSON.stringify(loaded.problems));
  // The nightly run tries all variations.
  const variations = Math.min(variationCountOf(loaded.value), seedCount(3, Infinity));
  const plan = { ...loaded.value, regression: { ...loaded.value.regression, variations } };
  const failures = regressionFailures({ file, plan }, await runKept(plan, registry), true);
  expect(failures.map(({ summary }) => summary)).toEqual([]);
});

test("the regression plans include both expected failures and expected passes", () => {
  const kinds = files.map((file) => {
    const loaded = readRegression(file, registry);
    return loaded.ok ? loaded.value.regression.expected : loaded.problems;
  });
  expect(new Set(kinds)).toEqual(new Set(["fails", "passes"]));
});

test("a regression plan fails if its only fault's trigger step never occurs", async () => {
  const loaded = readRegression("scenarios/regressions/a-lock-is-proposed-and-outbid.json", registry);
  if (!loaded.ok) throw new Error(JSON.stringify(loaded.problems));
  const faults = loaded.value.faults.flatMap(({ when, ...fault }) =>
    when === undefined ? [] : { ...fault, when: { ...when, number: 1000 } },
  );
  expect(await replayRegression({ ...loaded.value, faults }, registry)).toMatchObject({
    isAsExpected: false,
    summary: expect.stringMatching(/^no longer tests anything: the fault \S+ never met its step/),
  });
});
