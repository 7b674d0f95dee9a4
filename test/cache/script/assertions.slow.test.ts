import { expect, test } from "vitest";
import { always, reachable, sometimes } from "../../../sim/cli/entries/assert.ts";
import { simulate } from "../../../sim/cli/entries/index.ts";

const ONE = { seed: 1, report: false } as const;

test("a failed assertion fails the script with its line, even if another assertion is a known failure", async () => {
  const knownFailures = [{ error: "violates assertions-hold: the first", calls: [] }];
  const running = simulate({ ...ONE, knownFailures }, async (sim) => {
    await sim.node("n1").set("k", 1);
    always(false, "the first");
    always(false, "the second");
  });
  await expect(running).rejects.toThrow(/The script failed an assertion: the second\s+\(\S+test\.ts:12\)/);
});

test("assertions that no run of a script satisfied are reported as unchecked", async () => {
  const unchecked: unknown[] = [];
  await simulate({ ...ONE, onUnchecked: (each) => void unchecked.push(each) }, async (sim) => {
    await sim.node("n1").set("k", 1);
    const value = await sim.node("n1").get("k");
    sometimes(value === 1, "a hit");
    if (value !== 1) reachable("a miss");
  });
  expect(unchecked.flat()).toEqual(['reachable "a miss", which never happened']);
});
