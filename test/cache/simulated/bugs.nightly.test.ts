/** The nightly parts `planted-bugs` search 19 further ranges of seeds, on all cores. */
import { afterAll, describe, expect, test } from "vitest";
import { bugs, invariants } from "../../../scenarios/bugs/index.ts";
import { type Hunt, hunt, planOfBug } from "../../../sim/cache/bugs/hunt.ts";
import { rangeOf } from "../../../sim/cache/bugs/hunt-all.ts";
import { isFound, spreadOf, tallyHunts } from "../../../sim/cache/bugs/tally-hunts.ts";
import { shrink } from "../../../sim/engine/shrink/shrink.ts";
import { DETERMINISM } from "../../../sim/cache/bugs/bug.ts";
import { loadedBugScenario } from "../../support/bug-scenario.ts";

const SEEDS_MAX = 2000;
const QUICK_SEEDS = 100;
/** Operations plus faults of a plan that was made small. */
const SMALL = 6;
const SMALL_MAX = 15;

const medians: number[] = [];
const sizes: number[] = [];

describe.each(bugs)("the planted bug $id $name", (bug) => {
  const scenario = loadedBugScenario(bug);
  let started: Promise<Hunt> | undefined;
  /** Both tests share one hunt. */
  const firstHunt = (): Promise<Hunt> =>
    (started ??= hunt({ bug, scenario, invariants, seeds: rangeOf(0, SEEDS_MAX) }));

  test("is found, with no false alarm when the bug is absent", async () => {
    const tally = tallyHunts({ bug, hunts: [await firstHunt()] });
    expect(tally).toMatchObject({ found: 1, falseAlarms: [] });
    expect(isFound(tally)).toBe(true);
    medians.push(tally.seeds.median);
  });

  test.runIf(!bug.expected.includes(DETERMINISM))("shrinks to a small reproducing plan", async () => {
    let { detection } = await firstHunt();
    // Another invariant may show the bug in an earlier seed than the expected ones do.
    while (detection !== null && !detection.broken.some((name) => bug.expected.includes(name))) {
      const seeds = { ...rangeOf(0, SEEDS_MAX), first: detection.seed + 1 };
      ({ detection } = await hunt({ bug, scenario, invariants, seeds }));
    }
    const plan = planOfBug({ bug, scenario, invariants }, detection?.seed ?? 0);
    const shrinking = await shrink(plan, {
      registry: { systems: [bug.planted], invariants },
      isMeant: ({ invariant }) => bug.expected.includes(invariant),
    });
    if (shrinking.kind !== "shrunk") throw new Error(`${bug.name}: ${shrinking.kind}`);
    const { operations, faults } = shrinking.plan;
    const size = operations.length + faults.length;
    sizes.push(size);
    expect(size).toBeLessThanOrEqual(SMALL_MAX);
  });
});

// Of the whole bank, once all of it has been hunted: a part of it says nothing.
afterAll(() => {
  if (medians.length < bugs.length) return;
  expect(medians.filter((median) => median <= QUICK_SEEDS).length).toBeGreaterThanOrEqual(0.75 * bugs.length);
  expect(spreadOf(sizes).median).toBeLessThanOrEqual(SMALL);
});
