/** The search of `--changed`: it skips the pairs that have held with the same code, and keeps those that hold now. */
import type { TrialCatalog } from "../../engine/contract/trial-catalog.ts";
import { sumOf } from "../../engine/kernel/collections.ts";
import type { Job } from "../../engine/registry/job.ts";
import type { BatchResult } from "../../campaign/search/batch-task.ts";
import { emptyTally, type JobTally } from "../../campaign/search/tally.ts";
import { COUNTS_FIELD, writeCountsOf } from "../../campaign/search/trial-tally.ts";

/** Of a pair that is skipped. */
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

const heldPairs = () => import("../machine-file/changes/held-pairs.ts");

/** What a search finds without `--changed` is not skipped with it either. */
export async function withHeldPairs(
  { policy }: Job,
  catalog: TrialCatalog,
  search: () => Promise<BatchResult>,
): Promise<BatchResult> {
  if (catalog.code !== undefined) return (await heldPairs()).keepingHeldPairs(policy, catalog, search);
  const result = await search();
  const { violations, warnings = [] } = result.tally;
  const seeds = [...violations, ...warnings].map(({ seed }) => seed);
  if (seeds.length > 0) (await heldPairs()).forgetPairs(policy, catalog, seeds);
  return result;
}
