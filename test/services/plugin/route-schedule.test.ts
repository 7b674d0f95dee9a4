/** How a time budget is divided between a service's routes and its random faults. */
import { expect, test } from "vitest";
import type { CampaignReport } from "../../../sim/campaign/search/ledger.ts";
import { emptyTally } from "../../../sim/campaign/search/tally.ts";
import { UNLISTED, UNSURVEYED } from "../../../sim/campaign/trials/trials.ts";
import { restOfSearchesMs, routeSchedule } from "../../../sim/services/plugin/run/route-schedule.ts";
import type { Job } from "../../../sim/engine/registry/job.ts";
import { toyScenario } from "../../campaign/search/toy-harness.ts";

/** A search whose pair with the seed `lastRouteAt` is the first to try its second route. */
function search(name: string, count: number, lastRouteAt: number, catalog: object = {}): Job {
  const pairs = Array.from({ length: count }, (_, at) => ({ routes: [at + 1 < lastRouteAt ? "a" : "b"] }));
  const seeds = { first: 1, last: count };
  return { scenario: toyScenario(name), policy: "p", seeds, trials: { pairs, ...catalog } } as unknown as Job;
}

const random: Job = { scenario: toyScenario("random"), policy: "p" };

/** Runs a schedule in which each batch takes a second. @returns the batches, as `races 1..16` */
function batchesOf(jobs: readonly Job[], budgetS: number): string[] {
  const batches: string[] = [];
  const schedule = routeSchedule(jobs, { first: 1, last: 3 }, () => 1000 * (budgetS - batches.length));
  for (let { value } = schedule.next(); value !== undefined; { value } = schedule.next()) {
    const { jobIndex, seeds } = value;
    batches.push(`${jobs[jobIndex]?.scenario.name} ${seeds.first}..${seeds.last}`);
    const tally = { ...emptyTally, seedCount: seeds.last - seeds.first + 1 };
    schedule.add(jobIndex, { seeds, tally, busyMs: 1000, failedSeeds: [] });
  }
  return batches;
}

const isRandom = (batch: string): boolean => batch.startsWith("random");

test("random faults start only after each search has tried each route, and every seed runs once", () => {
  const batches = batchesOf([search("races", 500, 470), search("partial-failures", 160, 150), random], 1);
  // 470 pairs take 30 batches of 16, and 150 take 10.
  expect(batches.slice(0, 40).filter(isRandom)).toEqual([]);
  expect(batches.slice(0, 40)).toEqual(
    expect.arrayContaining(["races 465..480", "partial-failures 145..160"]),
  );
  expect(batches.slice(40).sort()).toEqual([
    "races 481..496",
    "races 497..500",
    "random 1..1",
    "random 2..2",
    "random 3..3",
  ]);
});

test.each([
  ["c", UNSURVEYED, false, 0],
  ["c", UNLISTED, false, 0],
  ["a", UNLISTED, false, 3],
  ["c", UNSURVEYED, true, 3],
])("if route %s was %s, a system with own checks (%s) gets %i random runs", (request, why, own, count) => {
  const cut = search("races", 20, 2, { isCut: true, skipped: [{ request, why }] });
  expect(batchesOf([cut, { ...random, hasOwnChecks: own }], 100).filter(isRandom)).toHaveLength(count);
});

test.each([
  // 30 and 10 pairs are left, at 2 s each, for two workers.
  [40, {}, 40_000],
  // Two more routes cost as much as these two: the 60 s so far, and those 40 s.
  [40, { isCut: true, requests: { writes: ["a", "b", "c", "d"] } }, 140_000],
  // One of the two routes is unfinished.
  [40, { isCut: true, requests: { writes: ["a", "b"] }, skipped: [{ request: "a", why: UNLISTED }] }, 90_000],
  [10, {}, 10_000],
])("the rest of %i races with %j needs %i ms", (count, catalog, restMs) => {
  const report = {
    rows: [{ scenario: "races", policy: "p", tally: { seedCount: 10 } }],
    timings: { workers: 2, elapsedMs: 60_000, busyMs: [20_000] },
  } as unknown as CampaignReport;
  const jobs = [search("races", count, 2, catalog), search("partial-failures", 10, 2), random];
  expect(restOfSearchesMs(jobs, report)).toBe(restMs);
  expect(restOfSearchesMs([search("races", 10, 2), random], report)).toBeNull();
  expect(restOfSearchesMs(jobs, { ...report, rows: [] })).toBeNull();
});
