/** Spends a time budget on a service's routes before its random faults, and estimates what the rest needs. */
import { pairsInBatch } from "../../../campaign/search/batches.ts";
import type { CampaignReport } from "../../../campaign/search/ledger.ts";
import { type Schedule, shareBudget } from "../../../campaign/search/schedule.ts";
import { PARTIAL_FAILURES, RACES, UNLISTED, UNSURVEYED } from "../../../campaign/trials/trials.ts";
import { sumOf } from "../../../engine/kernel/collections.ts";
import type { Job, SeedRange } from "../../../engine/registry/job.ts";

const NO_SEEDS: SeedRange = { first: 1, last: 0 };

/** Whether a survey was cut short, or is not over. */
export const isSurveyUnfinished = (trials: Job["trials"]): boolean =>
  trials?.isCut === true || trials?.isPartial === true;

/** Whether the time ran out before a search had listed a trial for each route. */
function lacksRoutes({ trials }: Job): boolean {
  if (trials === undefined || !isSurveyUnfinished(trials)) return false;
  const listed = new Set(trials.pairs.flatMap(({ routes = [] }) => routes));
  return (trials.skipped ?? []).some(
    ({ request, why }) => (why === UNSURVEYED || why === UNLISTED) && !listed.has(request),
  );
}

/** The last seed of the batch in which a search has tried each of its routes once. */
function routesEndOf({ trials }: Job, { first, last }: SeedRange): number {
  if (trials === undefined) return first - 1;
  const seen = new Set<string>();
  let needed = first - 1;
  for (let seed = first; seed <= last; seed++) {
    const { routes = [], isUnchanged = false } = trials.pairs[seed - 1] ?? {};
    if (isUnchanged || routes.every((route) => seen.has(route))) continue;
    for (const route of routes) seen.add(route);
    needed = seed;
  }
  // Batches keep their bounds, because the results of a search must not depend on its budget.
  let next = first;
  while (next <= needed) next += pairsInBatch(trials, next);
  return Math.min(last, next - 1);
}

/**
 * Like `shareBudget`, but the searches for races and partial failures first try each route, and random faults
 * do not start at all if the survey left routes out. One run with random faults can take as long as the
 * trials of many routes, and seldom finds their bugs.
 *
 * Only random faults check a system's own model or invariants. If it has any, they wait for the races alone.
 * @param leftMs the remaining budget, summed over the workers
 */
export function routeSchedule(jobs: readonly Job[], usual: SeedRange, leftMs: () => number): Schedule {
  const hasOwnChecks = jobs.some((job) => job.hasOwnChecks === true);
  const urgent: readonly string[] = hasOwnChecks ? [RACES] : [RACES, PARTIAL_FAILURES];
  const isWithheld = !hasOwnChecks && jobs.some(lacksRoutes);
  const parts = jobs.map((job) => {
    const seeds = job.seeds ?? usual;
    if (job.trials === undefined) return { head: NO_SEEDS, tail: isWithheld ? NO_SEEDS : seeds };
    const end = urgent.includes(job.scenario.name) ? routesEndOf(job, seeds) : seeds.first - 1;
    return { head: { ...seeds, last: end }, tail: { ...seeds, first: end + 1 } };
  });
  function scheduleOf(part: "head" | "tail"): Schedule {
    const own = jobs.map((job, at) => ({ ...job, seeds: parts[at]?.[part] ?? NO_SEEDS }));
    return shareBudget(own, usual, leftMs);
  }
  const head = scheduleOf("head");
  let tail: Schedule | undefined;
  return {
    next() {
      const batch = head.next();
      return batch.done === true ? (tail ??= scheduleOf("tail")).next() : batch;
    },
    add(jobIndex, results) {
      const isHead = results.seeds.first <= (parts[jobIndex]?.head.last ?? 0);
      (isHead ? head : tail)?.add(jobIndex, results);
    },
    abandonOpen() {
      head.abandonOpen();
      tail?.abandonOpen();
    },
  };
}

/**
 * Estimates how much longer the searches would take, from the time of the pairs that were tried. A route
 * whose trials were not all listed is taken to cost as much as a route has so far.
 *
 * @returns the wall-clock time, or null if nothing is left or no pair was timed
 */
export function restOfSearchesMs(jobs: readonly Job[], { rows, timings }: CampaignReport): number | null {
  const searches = jobs.flatMap((job) => {
    if (job.trials === undefined) return [];
    const at = rows.findIndex((row) => row.scenario === job.scenario.name && row.policy === job.policy);
    const [doneCount, busyMs] = [rows[at]?.tally.seedCount ?? 0, timings.busyMs[at] ?? 0];
    return { doneCount, busyMs, leftCount: Math.max(0, job.trials.pairs.length - doneCount) };
  });
  const meanMs = sumOf(searches, (each) => each.busyMs) / sumOf(searches, (each) => each.doneCount);
  const workMs = sumOf(
    searches,
    ({ doneCount, busyMs, leftCount }) => leftCount * (doneCount > 0 ? busyMs / doneCount : meanMs),
  );
  const pairsMs = workMs / Math.max(1, timings.workers);
  const listed = new Set(
    jobs.flatMap(({ trials }) => trials?.pairs.flatMap(({ routes = [] }) => routes) ?? []),
  );
  const cut = jobs.flatMap(({ trials }) => (isSurveyUnfinished(trials) ? (trials ?? []) : []));
  const unlisted = new Set(
    cut.flatMap(({ requests, skipped = [] }) => {
      const unfinished = new Set(skipped.flatMap(({ request, why }) => (why === UNLISTED ? request : [])));
      return requests?.writes.filter((route) => !listed.has(route) || unfinished.has(route)) ?? [];
    }),
  );
  const restMs = pairsMs + ((timings.elapsedMs + pairsMs) * unlisted.size) / Math.max(1, listed.size);
  return restMs > 0 && restMs < Infinity ? restMs : null;
}
