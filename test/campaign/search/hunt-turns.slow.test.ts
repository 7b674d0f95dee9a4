import { expect, test } from "vitest";
import { createHunt } from "../../../sim/campaign/search/hunt.ts";
import { expectedViolations } from "../../../sim/engine/registry/expected-violations.ts";
import { defined } from "../../support/defined.ts";
import { invariants, systems, toyScenario, localExecutor } from "./toy-harness.ts";

const isExpected = expectedViolations({ systems, invariants }, false);

test("a list of simple cases gets consecutive seeds, although it takes turns with another scenario", async () => {
  const jobs = [
    { scenario: toyScenario("list"), policy: "central", caseCount: 60 },
    { scenario: toyScenario("random"), policy: "central", weight: 1e9 },
  ];
  const hunt = createHunt({
    jobs,
    isStrict: false,
    isExpected,
    shard: { index: 1, count: 1 },
    earlier: null,
  });
  const seedsOfList: number[] = [];
  const done = new AbortController();
  const executor = localExecutor();
  const execute: typeof executor.execute = (task, ...rest) => {
    const { first, last } = task.seeds;
    if (task.job === jobs[0]) for (let seed = first; seed <= last; seed++) seedsOfList.push(seed);
    if (seedsOfList.length >= 60) done.abort();
    return executor.execute(task, ...rest);
  };
  await hunt.round({ executor: { ...executor, execute }, signal: done.signal, timeBudgetMs: 60_000 });
  expect(seedsOfList.slice(0, 60)).toEqual(Array.from({ length: 60 }, (_, index) => index + 1));
  expect(defined(hunt.report().rows[1]).tally.seedCount).toBeGreaterThan(0);
});
