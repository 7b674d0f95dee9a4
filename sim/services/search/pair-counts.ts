/** What a single pair of requests adds to a campaign's tally. */
import type { TrialCatalog } from "../trials/trial-catalog.ts";
import { sumOf } from "../../engine/kernel/collections.ts";
import { emptyTally, type JobTally } from "../../campaign/search/tally.ts";
import type { TrialCounts } from "../../campaign/trials/trial-tally.ts";

/** The tally field that holds the counts of each scenario. */
export const COUNTS_FIELD = {
  races: "races",
  "partial-failures": "faults",
  "scale-out": "scaleOut",
} as const;

/** @param judgedSeed the pair that has a verdict, if any */
export function writeCountsOf(
  { requests, pairs }: TrialCatalog,
  judgedSeed: number | null,
): Pick<TrialCounts, "writes" | "searched"> {
  if (requests === undefined) return {};
  const routes = judgedSeed === null ? [] : (pairs[judgedSeed - 1]?.routes ?? []);
  return { writes: requests.writes, searched: requests.writes.filter((label) => routes.includes(label)) };
}

/** The tally of a pair that `--changed` skips. */
export function unchangedTally(catalog: TrialCatalog, seed: number): JobTally {
  const { scenario, pairs, skipped = [], unreached = [] } = catalog;
  const counts = {
    pairs: 0,
    orders: 0,
    ordersExpected: 0,
    pairsInAll: pairs.length,
    ordersInAll: sumOf(pairs, ({ orderCount }) => orderCount),
    unchanged: 1,
    ...writeCountsOf(catalog, seed),
    ...(skipped.length > 0 && { skipped }),
    ...(unreached.length > 0 && { unreached }),
    table: [],
  };
  return { ...emptyTally, seedCount: 1, [COUNTS_FIELD[scenario]]: counts };
}
