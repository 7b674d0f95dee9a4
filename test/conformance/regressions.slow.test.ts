import { expect, test } from "vitest";
import { knownInvariants as invariants } from "../../sim/cache/invariants/index.ts";
import { readRegression, replayRegression } from "../../sim/engine/regressions/regressions.ts";
import { regressionStore } from "../../sim/campaign/search/plan-store.ts";
import { systems } from "../../sim/cache/index.ts";

// `npm run faults` replays the plans themselves.

const registry = { systems, invariants };
const files = regressionStore("scenarios/regressions").files();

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
