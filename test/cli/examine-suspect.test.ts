import { expect, test } from "vitest";
import { examineSuspect } from "../../sim/cli/commands/merge/examine-suspect.ts";
import { drawFromFile } from "../../sim/cli/load-replayable.ts";
import type { Violation } from "../../sim/engine/contract/invariant.ts";
import type { Plan } from "../../sim/engine/contract/plan.ts";

const SEED = 1;
const suspect = await drawFromFile("calm", { policy: "naive", seed: SEED }, process as never);
const lost: Violation = { invariant: "linearizable", key: null, summary: "Lost.", operations: [], notes: [] };

/**
 * Whether a side fails a variation, by its number, or null if the run does not end. The selected seed has the
 * number 0.
 */
type Fails = (number: number, plan: Plan) => boolean | null;

/** Examines the suspect with made-up results. By default there is no time for shrinking. */
function examine(base: Fails, change: Fails, timeMsMax = 0): Promise<string | null> {
  const runner = (fails: Fails) => async (plan: Plan) => {
    const hasFailed = fails(plan.seed - SEED, plan);
    return hasFailed === null ? null : hasFailed ? [lost] : [];
  };
  return examineSuspect(suspect, "linearizable", { base: runner(base), change: runner(change) }, timeMsMax);
}

const [never, always]: [Fails, Fails] = [() => false, () => true];

test("a code change is blamed for a new bug if many mutations of a failing plan fail with it and none without it", async () => {
  expect(await examine(never, (number) => number % 2 === 0)).toBe(
    "seed 1 shows a new bug: of 200 variations of its shrunk plan, 100 fail with the change and none on the base",
  );
});

test.each<[string, Fails, Fails]>([
  ["only the selected seed fails", never, (number) => number === 0],
  ["99 variations fail", never, (number) => number <= 99],
  ["the base fails a single variation", (number) => number === 100, always],
  ["the base cannot run the variations", () => null, always],
])("reports no new bug if %s", async (_, base, change) => {
  expect(await examine(base, change)).toBeNull();
});

test("a new bug is still blamed on the code change when a smaller plan would hit an old bug too", async () => {
  const hasKnownBug: Fails = (_, { operations }) => operations.length < 5;
  expect(await examine(hasKnownBug, always, Infinity)).toContain("shows a new bug");
});
