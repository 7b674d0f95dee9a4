/** Searches each stage of races as soon as it is listed, and then the rest of the campaign. */
import type { CampaignRow } from "../../campaign/search/ledger.ts";
import { identityOf } from "../../campaign/search/tally.ts";
import { RACES } from "../../campaign/trials/trials.ts";
import type { Interrupt } from "../interrupt.ts";
import { UsageError } from "../usage-error.ts";
import type { PreparedCampaign } from "./run/prepare/prepare-campaign.ts";
import type { FinishedCampaign } from "./run/search/search-with-progress.ts";
import type { TimeBudget } from "./run/search/time-budget.ts";

/**
 * @param catchInterrupt handles signals between the stages, where `search` does not
 * @returns the results, with `jobs` if they do not belong to the jobs of the last call to `search`
 */
export async function searchInStages(
  first: PreparedCampaign,
  budget: TimeBudget,
  search: (stage: PreparedCampaign, begun?: FinishedCampaign) => Promise<FinishedCampaign>,
  catchInterrupt: () => Interrupt,
): Promise<FinishedCampaign & Partial<Pick<PreparedCampaign, "jobs">>> {
  let stage = first;
  let ran: FinishedCampaign & Partial<Pick<PreparedCampaign, "jobs">> = await search(stage);
  while (ran.goesOn === true) {
    const interrupt = catchInterrupt();
    const next = await stage
      .next?.(interrupt.signal)
      .catch((error: unknown) => {
        const isOutOfTime = error instanceof UsageError && budget.leftMs() <= 0;
        if (!isOutOfTime && !interrupt.signal.aborted) throw error;
      })
      .finally(interrupt.release);
    const { exitCode } = interrupt;
    if (exitCode !== null) return { ...ran, exitCode, report: { ...ran.report, stoppedBy: "signal" } };
    if (next === undefined) return ran;
    const later = withRacesOf(stage, next, budget);
    ran = furthest(ran, await search(later, ran), stage, later);
    if (next.next === undefined) return ran;
    stage = later;
  }
  return ran;
}

/** If the survey ran out of time after a stage, that stage stands for the system's searches. */
function withRacesOf(stage: PreparedCampaign, next: PreparedCampaign, budget: TimeBudget): PreparedCampaign {
  const subject = stage.jobs[0]?.policy;
  const catalog = next.jobs[0]?.policy === subject ? next.jobs[0]?.trials : undefined;
  if (budget.leftMs() === Infinity || (catalog?.scenario === RACES && catalog.failure === undefined))
    return next;
  const others = next.jobs.filter((job) => job.policy !== subject || job.trials?.failure === undefined);
  return { ...next, jobs: [...stage.jobs, ...others] };
}

/** Keeps the races of the earlier stage if the later search was stopped before it had got as far. */
function furthest(
  ran: FinishedCampaign,
  again: FinishedCampaign,
  stage: PreparedCampaign,
  next: PreparedCampaign,
): FinishedCampaign & Partial<Pick<PreparedCampaign, "jobs">> {
  const [[earlier], [later, ...others]] = [ran.report.rows, again.report.rows];
  if (earlier === undefined || again.goesOn === true || (later !== undefined && supersedes(later, earlier)))
    return again;
  const timings = (later === undefined ? ran : again).report.timings;
  const report = { ...again.report, rows: [earlier, ...others], timings };
  return { ...again, report, jobs: [...stage.jobs, ...next.jobs.slice(1)] };
}

/**
 * A search that was stopped replaces the earlier stage only if it has got further. Failures count before
 * warnings and pairs.
 */
function supersedes({ tally: later, isComplete }: CampaignRow, { tally: earlier }: CampaignRow): boolean {
  if (isComplete) return true;
  for (const kind of ["violations", "errors", "warnings"] as const) {
    const [now, before] = [(later[kind] ?? []).map(identityOf), (earlier[kind] ?? []).map(identityOf)];
    if (before.some((each) => !now.includes(each))) return false;
    if (now.length > before.length) return true;
  }
  return (later.races?.pairs ?? 0) >= (earlier.races?.pairs ?? 0);
}
