/** Searches the likeliest races as soon as they are listed, and then the rest of the campaign. */
import { isDeepStrictEqual } from "node:util";
import { planOf } from "../../engine/registry/registry.ts";
import { UsageError } from "../usage-error.ts";
import type { PreparedCampaign } from "./prepare-campaign.ts";
import type { FinishedCampaign } from "./printed-campaign.ts";
import type { TimeBudget } from "./time-budget.ts";

export async function searchInStages(
  first: PreparedCampaign,
  budget: TimeBudget,
  search: (stage: PreparedCampaign, begun?: FinishedCampaign) => Promise<FinishedCampaign>,
): Promise<FinishedCampaign> {
  const ran = await search(first);
  if (ran.firstResults === undefined) return ran;
  const whole = await first.whole?.().catch((error: unknown) => {
    if (!(error instanceof UsageError) || budget.leftMs() > 0) throw error;
  });
  if (whole === undefined) return ran;
  const plansOf = ({ registry, jobs: [job] }: PreparedCampaign): unknown =>
    job?.trials?.pairs.slice(0, job.trials.firstCount ?? 0).map((_, at) => planOf(registry, job, at + 1));
  const catalog = whole.jobs[0]?.trials;
  if (catalog === undefined || !isDeepStrictEqual(plansOf(first), plansOf(whole))) {
    if (budget.leftMs() === Infinity) return search(whole, { ...ran, firstResults: undefined });
    // The survey ran short of time, and has found other pairs or none. The first pairs then stand for the race search.
    const others = whole.jobs.slice(catalog?.scenario === first.jobs[0]?.scenario.name ? 1 : 0);
    return search({ ...whole, jobs: [...first.jobs, ...others] }, ran);
  }
  const { recounted } = await import("../../services/search/pair-counts.ts");
  return search(whole, { ...ran, firstResults: ran.firstResults.map((part) => recounted(part, catalog)) });
}
