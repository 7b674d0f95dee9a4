import { describe, expect, test } from "vitest";
import { invariants } from "../../../sim/cache/invariants/index.ts";
import { type CampaignOptions, runCampaign } from "../../../sim/campaign/search/campaign.ts";
import { expectedViolations } from "../../../sim/engine/registry/expected-violations.ts";
import { type Finding, findingsOf, rowFindings, verdictOf } from "../../../sim/campaign/search/findings.ts";
import type { Divergence } from "../../../sim/engine/trace/divergence.ts";
import type { CampaignRow } from "../../../sim/campaign/search/ledger.ts";
import { systems, toyScenario, localExecutor } from "./toy-harness.ts";
import { defined } from "../../support/defined.ts";
import { loadRegistry } from "../../../sim/engine/registry/registry.ts";

const registry = { systems, invariants };
const one = toyScenario("one");
const two = toyScenario("two");

function campaign(policies: readonly string[], options: Partial<CampaignOptions> = {}) {
  return runCampaign({
    jobs: [one, two].flatMap((scenario) => policies.map((policy) => ({ scenario, policy }))),
    seeds: { first: 1, last: 12 },
    executor: localExecutor(),
    ...options,
  });
}

describe("a campaign", () => {
  test("gives one row for each job, in order, and the same report every time", async () => {
    const { timings, ...first } = await campaign(["central", "promising"]);
    const { timings: _, ...second } = await campaign(["central", "promising"]);
    expect(first.rows.map(({ scenario, policy }) => `${scenario} ${policy}`)).toEqual([
      "one central",
      "one promising",
      "two central",
      "two promising",
    ]);
    expect(first.isComplete).toBe(true);
    expect(timings.busyMs).toHaveLength(4);
    expect(JSON.stringify(second)).toBe(JSON.stringify(first));
    const [row] = first.rows;
    expect(row?.tally.seedCount).toBe(12);
    expect(row?.tally.virtualUs).toBe(12 * 2_000_000);
    expect(row?.tally.operations.ok).toBe(defined(row).tally.operations.total);
    expect(row?.tally.rerunCount).toBe(1);
    expect(row?.tally.mismatches).toEqual([]);
  });

  test("over seeds 1 to 12 counts as many events as campaigns over 1 to 5 and 6 to 12 together", async () => {
    const whole = await campaign(["promising"]);
    const first = await campaign(["promising"], { seeds: { first: 1, last: 5 } });
    const second = await campaign(["promising"], { seeds: { first: 6, last: 12 } });
    const counts = [first, second].map(({ rows }) => rows[0]?.tally.eventCount ?? 0);
    expect(whole.rows[0]?.tally.eventCount).toBe((counts[0] ?? 0) + (counts[1] ?? 0));
  });

  test("treats a violation as expected only if the policy does not guarantee the invariant", async () => {
    const report = await campaign(["central", "promising"]);
    const [central, promising] = report.rows.map((row) =>
      rowFindings(row, expectedViolations(registry, false)),
    );
    expect(central?.map(({ name, isExpected }) => ({ name, isExpected }))).toEqual([
      { name: "few-sets", isExpected: true },
    ]);
    expect(verdictOf(central ?? [])).toBe("expected");
    expect(verdictOf(promising ?? [])).toBe("failed");
    expect(central?.[0]?.seed).toBe(defined(promising?.[0]).seed);
    const strict = findingsOf(report, expectedViolations(registry, true));
    expect(strict.every(({ isExpected }) => !isExpected)).toBe(true);
  });

  test("never treats an unhandled rejection as expected", () => {
    const isExpected = expectedViolations(registry, false);
    expect(isExpected("central", "no-unhandled-rejection", 3)).toBe(false);
    expect(isExpected("central", "linearizable", 3)).toBe(true);
  });

  test("records a run that throws as an error of its seed, and continues", async () => {
    const report = await campaign(["throwing"]);
    const { tally } = report.rows[0] as CampaignRow;
    expect(tally.errors).toEqual([
      {
        name: "RangeError",
        shape: ["no owners for #"],
        seedCount: 4,
        seed: 3,
        example: expect.stringMatching(/^no owners for 3, thrown at .*toy-harness\.ts:\d+$/),
      },
    ]);
    expect(tally.seedCount).toBe(12);
    expect(verdictOf(findingsOf(report, expectedViolations(registry, false)))).toBe("failed");
  });

  test("reports nondeterminism when a rerun of a seed behaves differently from its first run", async () => {
    const report = await campaign(["moody"], { seeds: { first: 1, last: 100 } });
    const [row] = report.rows;
    expect(row?.tally.rerunCount).toBe(3);
    expect(row?.tally.mismatches[0]).toMatchObject({ name: "nondeterminism", seedCount: 3, seed: 1 });
    const [finding] = rowFindings(row as CampaignRow, expectedViolations(registry, false));
    expect(finding).toMatchObject({ kind: "nondeterminism", isExpected: false, seedsRun: 3 });
    // Its timers do nothing, so the runs differ in no event.
    expect(finding?.summary).toMatch(/the same trace events but .* differ from step #\d+ of the kernel on/);
    const { first, second } = (finding as Finding).divergence as Divergence;
    expect(first).toMatchObject({ kind: "step", machine: expect.stringMatching(/^n\d$/) });
    expect(second).not.toEqual(first);
  });

  test("returns a partial report when it is aborted", async () => {
    const controller = new AbortController();
    const report = await campaign(["central"], {
      seeds: { first: 1, last: 1_000_000 },
      signal: controller.signal,
      onProgress: ({ seedsDone, seedsTotal }) => {
        expect(seedsTotal).toBe(2_000_000);
        if (seedsDone > 3) controller.abort();
      },
    });
    expect(report.isComplete).toBe(false);
    expect(report.rows).toHaveLength(1);
    expect(report.rows[0]?.isComplete).toBe(false);
    expect(report.rows[0]?.tally.seedCount).toBeGreaterThan(3);
  });

  test.each([
    ["central", false],
    ["promising", true],
  ])("its progress counts a violation under %s as a failed seed: %s", async (policy, isCounted) => {
    const controller = new AbortController();
    let failedCount = 0;
    const { rows } = await campaign([policy], {
      seeds: { first: 1, last: 1_000_000 },
      signal: controller.signal,
      onProgress: ({ seedsDone, failedSeeds }) => {
        failedCount = failedSeeds;
        if (seedsDone > 24) controller.abort();
      },
    });
    expect(defined(rows[0]).tally.violatingSeedCount).toBeGreaterThan(0);
    expect(failedCount > 0).toBe(isCounted);
  });

  test("rejects a billion seeds, and an empty seed range", async () => {
    await expect(campaign(["central"], { seeds: { first: 1, last: 1e9 } })).rejects.toThrow(/not 1000000000/);
    await expect(campaign(["central"], { seeds: { first: 2, last: 1 } })).rejects.toThrow(RangeError);
  });

  test("names a module that exports no systems", async () => {
    await expect(loadRegistry(new URL("node:os"))).rejects.toThrow(/node:os exports no list "systems"/);
  });
});
