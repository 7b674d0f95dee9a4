import { describe, expect, test } from "vitest";
import { type CampaignOptions, runCampaign } from "../../../sim/campaign/search/campaign.ts";
import { createControl } from "../../../sim/engine/threads/control.ts";
import { seedsOfShard } from "../../../sim/engine/registry/job.ts";
import { createLedger } from "../../../sim/campaign/search/ledger.ts";
import { emptyTally } from "../../../sim/campaign/search/tally.ts";
import { createWatchdog, type SlowRun } from "../../../sim/campaign/search/watchdog.ts";
import { toyScenario, localExecutor } from "./toy-harness.ts";
import { defined } from "../../support/defined.ts";

const scenarios = ["one", "two"].map(toyScenario);

function campaign(policy: string, options: Partial<CampaignOptions> = {}) {
  return runCampaign({
    jobs: scenarios.map((scenario) => ({ scenario, policy })),
    seeds: { first: 1, last: 12 },
    executor: localExecutor(),
    ...options,
  });
}

describe("a campaign with a limit on the number of failures", () => {
  test("stops at the seed that reaches the limit, and counts no later seed", async () => {
    const report = await campaign("throwing", { failuresMax: 3 });
    expect(report).toMatchObject({ isComplete: false, stoppedBy: "failures" });
    expect(report.rows).toHaveLength(1);
    expect(report.rows[0]).toMatchObject({ isComplete: false, tally: { seedCount: 9 } });
    expect(report.rows[0]?.tally.errors[0]).toMatchObject({ seedCount: 3, seed: 3 });
  });

  test("runs the next job if the first ends below that number of failures, and stops on reaching it", async () => {
    const { rows, stoppedBy } = await campaign("throwing", { failuresMax: 5 });
    expect(rows.map(({ tally }) => tally.seedCount)).toEqual([12, 3]);
    expect(stoppedBy).toBe("failures");
  });

  test("counts expected violations only in strict mode", async () => {
    const lenient = await campaign("central", { failuresMax: 1 });
    expect(lenient).toMatchObject({ isComplete: true, stoppedBy: null });
    const strict = await campaign("central", { failuresMax: 1, isStrict: true });
    expect(strict.stoppedBy).toBe("failures");
    expect(strict.rows[0]?.tally.violatingSeedCount).toBe(1);
    expect(strict.rows[0]?.tally.violations[0]?.seed).toBe(defined(strict.rows[0]).tally.seedCount);
  });

  test("counts as complete, not as stopped early, if the failure limit is reached on its last seed", async () => {
    const { isComplete, stoppedBy } = await campaign("throwing", { failuresMax: 8 });
    expect({ isComplete, stoppedBy }).toEqual({ isComplete: true, stoppedBy: null });
  });
});

describe("the point at which the failure limit stops a campaign", () => {
  const parts = [
    { jobIndex: 0, first: 1, last: 3, failed: [2] },
    { jobIndex: 0, first: 4, last: 6, failed: [] },
    { jobIndex: 1, first: 1, last: 3, failed: [1, 3] },
    { jobIndex: 1, first: 4, last: 6, failed: [4, 5, 6] },
  ];

  test("is the same seed in whatever order batch results arrive", () => {
    for (const start of parts.keys()) {
      for (const order of [parts, parts.toReversed()]) {
        const jobs = scenarios.map((scenario) => ({ scenario, policy: "central" }));
        const ledger = createLedger({
          jobs,
          seeds: { first: 1, last: 6 },
          failuresMax: 2,
        });
        for (const { jobIndex, first, last, failed } of [...order.slice(start), ...order.slice(0, start)]) {
          ledger.begin(jobIndex);
          const tally = { ...emptyTally, seedCount: last - first + 1 };
          ledger.add(jobIndex, { seeds: { first, last }, tally, busyMs: 1, failedSeeds: failed });
        }
        expect(ledger.cut).toEqual({ jobIndex: 1, seed: 1 });
        expect(ledger.cutOff({ jobIndex: 1, seed: 1 })).toEqual({ first: 1, last: 1 });
        expect(ledger.rows().map(({ tally }) => tally.seedCount)).toEqual([6, 0]);
      }
    }
  });
});

test("the report is the same however often workers send their results", async () => {
  for (const options of [{}, { failuresMax: 5 }]) {
    const { timings: _, ...whole } = await campaign("throwing", options);
    const { timings: __, ...inPieces } = await campaign("throwing", { ...options, batchMs: 0 });
    expect(inPieces).toEqual(whole);
  }
});

test("a batch stops when its time budget is used up, and reports how many seeds it ran", async () => {
  const executor = localExecutor();
  const job = { scenario: toyScenario("one"), policy: "central" };
  const seeds = { first: 1, last: 5 };
  const task = { job, seeds, campaign: seeds, slot: 0, isStrict: false };
  const [cut, whole] = [
    await executor.execute({ ...task, budgetMs: 0 }),
    await executor.execute({ ...task, budgetMs: Number.POSITIVE_INFINITY }),
  ];
  expect(cut.tally.seedCount).toBe(1);
  expect(whole.tally.seedCount).toBe(5);
});

test("a time budget stops a campaign with a partial report", async () => {
  const report = await campaign("central", { seeds: { first: 1, last: 1_000_000 }, timeBudgetMs: 50 });
  expect(report).toMatchObject({ isComplete: false, stoppedBy: "time" });
  expect(report.rows[0]?.tally.seedCount).toBeLessThan(1_000_000);
});

describe("a campaign with a time budget", () => {
  const endless = { seeds: { first: 1, last: 1_000_000 }, timeBudgetMs: 600_000 };

  test("starts its last job before the first job has run all seeds", async () => {
    const stop = new AbortController();
    const onResults = (jobIndex: number): void => void (jobIndex === 1 && stop.abort());
    const { rows } = await campaign("central", { ...endless, onResults, signal: stop.signal });
    expect(rows.map(({ isComplete }) => isComplete)).toEqual([false, false]);
  });

  test("stops at a failure in its last job while earlier jobs are unfinished", async () => {
    const jobs = ["central", "throwing"].map((policy) => ({ scenario: toyScenario("one"), policy }));
    const { rows, stoppedBy } = await campaign("central", { ...endless, jobs, failuresMax: 1 });
    expect(stoppedBy).toBe("failures");
    expect(rows[1]?.tally.errors[0]).toMatchObject({ seed: 3 });
  });

  test.each(["random", "guided"])(
    "gives the same rows as without a budget if the time suffices (%s search)",
    async (strategy) => {
      const jobs = scenarios.map((scenario) => ({ scenario: { ...scenario, strategy }, policy: "central" }));
      const options = { jobs, seeds: { first: 1, last: 40 } };
      const shared = await campaign("central", { ...options, timeBudgetMs: 600_000 });
      expect(shared.rows).toEqual((await campaign("central", options)).rows);
      expect(shared.isComplete).toBe(true);
    },
  );
});

test("a time budget beyond the maximum timer delay does not stop a campaign at once", async () => {
  const report = await campaign("central", { timeBudgetMs: 2_592_000_000 });
  expect(report).toMatchObject({ isComplete: true, stoppedBy: null });
});

test("a campaign over a later slice of seeds does not rerun that slice's first seed to check determinism", async () => {
  const report = await campaign("central", { slice: { first: 3, last: 9 } });
  expect(report.rows.map(({ tally }) => tally.rerunCount)).toEqual([0, 0]);
});

test("the shards of a campaign cover each seed exactly once", () => {
  for (const [last, count] of [
    [20, 3],
    [7, 7],
    [5, 8],
    [1, 1],
  ] as const) {
    const shards = Array.from({ length: count }, (_, at) =>
      seedsOfShard({ first: 1, last }, { index: at + 1, count }),
    );
    const seeds = shards.flatMap((range) =>
      range === null ? [] : Array.from({ length: range.last - range.first + 1 }, (_, at) => range.first + at),
    );
    expect(seeds).toEqual(Array.from({ length: last }, (_, at) => at + 1));
  }
});

test("the watchdog does not abort a worker that makes progress or is idle", () => {
  const control = createControl(2);
  const dog = createWatchdog(control, 2, 0);
  const job = { scenario: toyScenario("one"), policy: "central" };
  const [moving, idle] = [dog.watch(0, job), dog.watch(1, job)];
  for (let seed = 1; seed < 10; seed++) {
    control.show(0, { seed, doneCount: seed, failedCount: 0 });
    dog.look();
  }
  expect([moving.aborted, idle.aborted]).toEqual([false, false]);
  expect(dog.reasonOf(0)).toBeNull();
});

test("the watchdog lets a service's trials exceed the limit while their virtual time advances", () => {
  const control = createControl(2);
  let nowMs = 0;
  const dog = createWatchdog(control, 2, 60_000, () => ({ cpuMs: 2 * nowMs, wallMs: nowMs }));
  const job = { scenario: toyScenario("one"), policy: "central" };
  const signals = [dog.watch(0, job), dog.watch(1, job)];
  for (const slot of [0, 1]) control.show(slot, { seed: 1, doneCount: 0, failedCount: 0 });
  for (; nowMs <= 200_000; nowMs += 5000) {
    control.showTrialTime(0, 100 * nowMs);
    control.showTrialTime(1, 3_000_000);
    dog.look();
  }
  expect(signals.map(({ aborted }) => aborted)).toEqual([false, true]);
});

test("the watchdog gives a time estimate for an oversized run, and different advice for a looping run", () => {
  const control = createControl(2);
  const limitMs = 60_000;
  let nowMs = 0;
  const dog = createWatchdog(control, 2, limitMs, () => ({ cpuMs: 2 * nowMs, wallMs: nowMs }));
  const job = { scenario: toyScenario("one"), policy: "central" };
  const [large, looping] = [dog.watch(0, job), dog.watch(1, job)];
  for (const slot of [0, 1]) control.show(slot, { seed: 1, doneCount: 0, failedCount: 0 });
  control.showShare(0, 0.01);
  const slow: SlowRun[] = [];
  for (; nowMs <= limitMs; nowMs += 5000) slow.push(...dog.look());
  expect(slow).toEqual([{ job, limitMs, neededMs: 2_500_000 }]);
  expect([large.aborted, looping.aborted]).toEqual([false, false]);
  expect(dog.look()).toEqual([]);
  expect([large.aborted, looping.aborted]).toEqual([true, true]);
  const summary = "the run had not ended after 60 s of CPU time, the limit of cache-sim";
  expect([0, 1].map((slot) => dog.reasonOf(slot))).toEqual([
    {
      summary,
      advice:
        "it had done 1% of its virtual time; --run-limit 150m is long enough, or use fewer machines, " +
        "fewer operations or shorter phases",
    },
    {
      summary,
      advice: "something loops without waiting, or the run is very large and needs a longer --run-limit",
    },
  ]);
});

test.each([
  { computer: "idle", cpuShare: 1, endsAtS: 61, limit: "60 s of CPU time" },
  { computer: "busy", cpuShare: 0.25, endsAtS: 241, limit: "60 s of CPU time" },
  { computer: "helping with other threads", cpuShare: 3, endsAtS: 61, limit: "60 s of CPU time" },
  { computer: "waiting", cpuShare: 0, endsAtS: 601, limit: "600 s of real time" },
])(
  "on a computer that is $computer, the watchdog aborts a stuck run after $endsAtS s",
  ({ cpuShare, endsAtS, limit }) => {
    const control = createControl(1);
    let wallMs = 0;
    const dog = createWatchdog<string>(control, 1, 60_000, () => ({ cpuMs: cpuShare * wallMs, wallMs }));
    const signal = dog.watch(0, "job");
    control.show(0, { seed: 1, doneCount: 0, failedCount: 0 });
    for (dog.look(); !signal.aborted && wallMs < 1e6; dog.look()) wallMs += 1000;
    expect(wallMs / 1000).toBe(endsAtS);
    expect(dog.reasonOf(0)).toEqual({
      summary: `the run had not ended after ${limit}, the limit of cache-sim`,
      advice: expect.stringMatching(
        cpuShare === 0 ? /^it got little CPU time/ : /^something loops/,
      ) as string,
    });
  },
);

test("the watchdog does not abort a run after the process was suspended for an hour", () => {
  const control = createControl(1);
  let wallMs = 0;
  const dog = createWatchdog<string>(control, 1, 60_000, () => ({ cpuMs: 0, wallMs }));
  const signal = dog.watch(0, "job");
  control.show(0, { seed: 1, doneCount: 0, failedCount: 0 });
  for (wallMs of [0, 3_600_000]) dog.look();
  expect(signal.aborted).toBe(false);
});
