import { expect, test } from "vitest";
import { bugs } from "../../../scenarios/bugs/index.ts";
import { drawPlan, run } from "../../../sim/cli/entries/index.ts";

const SCENARIO = { name: "tiny", story: "One read.", workload: { clients: 1, operations: 1 } };

function seedsWithAll(settings: object, count: number) {
  const seeds = Array.from({ length: count }, (_, index) => index + 1);
  return seeds.filter((seed) => drawPlan({ ...SCENARIO, ...settings }, { seed }).monitors === undefined);
}

test("the first ten seeds have all monitors, and about one later seed in eight", () => {
  const seeds = seedsWithAll({}, 410);
  expect(seeds[9]).toBe(10);
  expect(seeds.length - 10).toBeGreaterThan(35);
  expect(seeds.length - 10).toBeLessThan(65);
});

test.each([{ monitors: "all" }, { worlds: "small" }])("every seed has all monitors with %o", (settings) => {
  expect(seedsWithAll(settings, 20)).toHaveLength(20);
});

test.each(["last-arrival-wins", "votes-at-once", "forgets-deletes-early"])(
  "the basic monitors find %s, and nothing without it",
  async (name) => {
    const { scenario, base, planted, sound } = bugs.find((bug) => bug.name === name)!;
    const plan = { ...drawPlan(`scenarios/${scenario}.yaml`, { policy: base }), monitors: "basic" as const };
    const { violations } = await run(plan, { system: planted });
    expect(violations.map(({ invariant }) => invariant)).toContain("no-contradiction");
    expect((await run(plan, { system: sound })).violations).toEqual([]);
  },
);
