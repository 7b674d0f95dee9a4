import { basename } from "node:path";
import { describe, expect, test } from "vitest";
import { knownInvariants as invariants } from "../../sim/cache/invariants/index.ts";
import { readRegression, replayRegression } from "../../sim/engine/regressions/regressions.ts";
import { regressionStore } from "../../sim/campaign/search/plan-store.ts";
import { systems } from "../../sim/cache/index.ts";

const registry = { systems, invariants };
const files = regressionStore("scenarios/regressions").files();

test("there are regressions, of failures that must stay and of mistakes that must not come back", () => {
  const kinds = files.map((file) => {
    const loaded = readRegression(file, registry);
    return loaded.ok ? loaded.value.regression.expected : loaded.problems;
  });
  expect(new Set(kinds)).toEqual(new Set(["fails", "passes"]));
});

test("a regression whose only fault waits for a step in vain tests nothing", async () => {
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

describe("the regression", () => {
  test.each(files.map((file) => [basename(file, ".json"), file]))("%s ends as it has to", async (_, file) => {
    const loaded = readRegression(file, registry);
    if (!loaded.ok) throw new Error(JSON.stringify(loaded.problems));
    const { isAsExpected, summary, notApplied } = await replayRegression(loaded.value, registry);
    expect({ isAsExpected, summary }).toMatchObject({ isAsExpected: true });
    expect(notApplied).toEqual([]);
  });
});
