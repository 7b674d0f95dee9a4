import { expect, test } from "vitest";
import { documentOf } from "../../../sim/campaign/search/document/document.ts";
import { expectedViolations } from "../../../sim/engine/registry/expected-violations.ts";
import { findingsOf } from "../../../sim/campaign/search/findings.ts";
import { createHunt, type HuntOptions } from "../../../sim/campaign/search/hunt.ts";
import { invariants, systems, toyScenario, localExecutor } from "./toy-harness.ts";
import { defined } from "../../support/defined.ts";

const isExpected = expectedViolations({ systems, invariants }, false);
const round = () => ({ executor: localExecutor(), timeBudgetMs: 300 });

function huntOf(policies: readonly string[], earlier: HuntOptions["earlier"] = null) {
  const jobs = policies.map((policy) => ({ scenario: toyScenario("one"), policy }));
  return createHunt({ jobs, isStrict: false, isExpected, shard: { index: 1, count: 1 }, earlier });
}

test("a round of the long-running search stops at a new violation, but not at one that it has already found", async () => {
  const hunt = huntOf(["promising"]);
  await hunt.round({ ...round(), timeBudgetMs: 60_000 });
  const { rows, seeds } = hunt.report();
  const failures = findingsOf(hunt.report(), isExpected);
  expect(failures.map(({ name }) => name)).toContain("few-sets");
  expect(seeds.first).toBe(1);
  expect(rows[0]).toMatchObject({ isComplete: true, tally: { seedCount: hunt.seedCount } });

  // What is known by now does not stop the next round before its time.
  const before = hunt.seedCount;
  await hunt.round(round());
  expect(hunt.seedCount).toBeGreaterThan(before);

  const { timings } = hunt.report();
  const lastSeed = hunt.report().seeds.last;
  const earlier = documentOf(hunt.report(), {
    jobs: [],
    isStrict: false,
    shard: null,
    regressions: { replayed: 0, wrong: [] },
    keptPlans: [],
    invariants,
    isExpected,
    systems,
  });
  const next = huntOf(["promising"], earlier);
  expect(next.seedCount).toBe(hunt.seedCount);
  await next.round(round());
  expect(next.seedCount).toBeGreaterThan(hunt.seedCount);
  expect(next.report().seeds.last).toBeGreaterThan(lastSeed);
  expect(next.report().timings.elapsedMs).toBeGreaterThan(timings.elapsedMs);
});

test("a search round continues past expected violations, and stops when it is aborted", async () => {
  const hunt = huntOf(["central"]);
  await hunt.round(round());
  expect(defined(hunt.report().rows[0]).tally.violations).not.toEqual([]);
  const { seedCount } = hunt;
  await hunt.round({ ...round(), timeBudgetMs: 60_000, signal: AbortSignal.abort() });
  expect(hunt.seedCount).toBe(seedCount);
});
