import { subjectName } from "../engine/contract/subject.ts";
import type { CampaignProgress } from "../campaign/search/campaign.ts";
import { adviceFor, type SlowRun } from "../campaign/search/watchdog.ts";
import { count, counted, rate, span } from "../campaign/report/text/units.ts";
import { visible } from "../campaign/report/text/visible.ts";

function leftText({ seedsDone, seedsTotal, elapsedMs }: CampaignProgress): string {
  const leftMs = ((seedsTotal - seedsDone) * elapsedMs) / seedsDone;
  return Number.isFinite(leftMs) ? `, ${span(leftMs)} left` : "";
}

export function progressText(progress: CampaignProgress): string {
  const { seedsDone, seedsTotal, violatingSeeds, elapsedMs, job } = progress;
  const perSecond = seedsDone / (elapsedMs / 1000);
  const left = leftText(progress);
  return (
    `${count(seedsDone)} of ${count(seedsTotal)} runs, ${rate(perSecond)}/s${left}, ` +
    `${count(violatingSeeds)} with violations; ${visible(`${job.scenario.name} ${subjectName(job.policy)}`)}`
  );
}

/** The warning about a run that is so slow that it will be stopped before its end. */
export function slowRunText({ job: { scenario, policy }, neededMs, limitMs }: SlowRun): string {
  const machines = counted(scenario.cluster.machines.length, "machine");
  return visible(
    `${scenario.name} ${subjectName(policy)}: a run of these ${machines} takes about ${span(neededMs)} of CPU time here, and cache-sim stops it after ` +
      `${span(limitMs)}: ${adviceFor(neededMs)}`,
  );
}
