/** Computes what one searched pair of requests adds to a campaign's totals. */
import type { TrialCounts } from "../../campaign/trials/count-schemas.ts";
import type { TrialCatalog } from "../trials/trial-catalog.ts";
import { type Route, sortedNames } from "../../engine/contract/tested.ts";
import { NO_EFFECT } from "../machine-file/tested/count-attempts.ts";
import { sumOf } from "../../engine/kernel/collections.ts";
import type { JobTally } from "../../campaign/search/tally.ts";
import type { SeedResults } from "../../campaign/search/ledger.ts";
import { mergeCounts } from "../../campaign/trials/trial-tally.ts";

/** The tally field that holds the counts of each scenario. */
const COUNTS_FIELD = {
  races: "races",
  "partial-failures": "faults",
  "scale-out": "scaleOut",
} as const;

const NOT_JUDGED = "one of its pairs never overlapped, or gives different responses when repeated";

interface OwnCounts extends Partial<TrialCounts> {
  readonly table?: readonly object[];
  /** The seed of the pair that was fully tried but got no verdict, if any. */
  readonly untestedSeed?: number | undefined;
}

/** @param judgedSeed the seed (1-based index) of the pair that got a verdict, if any */
export function pairCounts(
  {
    scenario,
    pairs,
    requests,
    skipped = [],
    unreached = [],
    uncaptured,
    ignoredTables,
    untestedLimits,
    unshared,
    ownInvariants,
    obligations,
  }: TrialCatalog,
  judgedSeed: number | null,
  { watchedMs, table = [], untestedSeed, ...own }: OwnCounts,
): Partial<JobTally> {
  const routes = judgedSeed === null ? [] : (pairs[judgedSeed - 1]?.routes ?? []);
  const writes = requests?.writes;
  // A route counts as tested only if this request pair uses it and it has succeeded at least once.
  const isSearched = (label: string): boolean =>
    routes.includes(label) && requests?.worked.includes(label) === true;
  const counts = {
    pairs: 0,
    orders: 0,
    ordersExpected: 0,
    pairsInAll: pairs.length,
    ordersInAll: sumOf(pairs, ({ orderCount }) => orderCount),
    ...own,
    ...(writes && { writes, searched: writes.filter(isSearched) }),
    ...(watchedMs !== undefined && { watchedMs }),
    ...(skipped.length > 0 && { skipped }),
    ...(unreached.length > 0 && { unreached }),
    ...(uncaptured && { uncaptured }),
    ...(ignoredTables.length > 0 && { uncompared: [...ignoredTables] }),
    ...(untestedLimits && { untestedLimits }),
    ...(unshared && { unshared }),
    ...(ownInvariants && { ownInvariants }),
    ...(obligations && {
      obligations: obligations.map(({ request, table: name, seeds, why }) => {
        const reason = why ?? (seeds.includes(untestedSeed ?? 0) ? NOT_JUDGED : undefined);
        const judged = { pairs: Number(seeds.includes(judgedSeed ?? 0)), pairsInAll: seeds.length };
        return { request, table: name, ...judged, ...(reason !== undefined && { why: reason }) };
      }),
    }),
    table,
  };
  return { [COUNTS_FIELD[scenario]]: counts };
}

/**
 * Adds what the runs before the search learnt about each operation, so that the summary agrees with them even
 * if the search never sent it.
 */
export function withSurveyed(tally: JobTally, { requests }: Pick<TrialCatalog, "requests">): JobTally {
  const { tested, routes = [] } = tally;
  if (tested === undefined) return tally;
  const worked = new Set(requests?.worked);
  const names = [...tested.operations, ...tested.writes].filter((name) => worked.has(name));
  function surveyed(route: Route): Route {
    if (worked.has(route.request)) return { ...route, hasWorked: true, refusals: [] };
    const isUnsent = !route.hasWorked && route.refusals.length === 0;
    if (!isUnsent || requests?.withoutEffect?.includes(route.request) !== true) return route;
    // The count is of requests in the campaign's own runs.
    return { ...route, refusals: [{ status: NO_EFFECT.status, count: 0, example: NO_EFFECT.summary }] };
  }
  return {
    ...tally,
    tested: { ...tested, worked: sortedNames([...tested.worked, ...names]) },
    routes: routes.map(surveyed),
  };
}

/** Recomputes the counts of races that ran before the full list of request pairs (`whole`) was known. */
export function recounted(part: SeedResults, whole: TrialCatalog): SeedResults {
  const { pairs = 0, orders = 0, ordersExpected = 0, table = [] } = part.tally.races ?? {};
  let { races } = pairCounts(whole, null, { pairs, orders, ordersExpected, table });
  for (const [seed, hasVerdict] of part.verdicts ?? []) {
    const own = hasVerdict ? pairCounts(whole, seed, {}) : pairCounts(whole, null, { untestedSeed: seed });
    races = mergeCounts(races, own.races);
  }
  return { ...part, tally: { ...part.tally, races } };
}
