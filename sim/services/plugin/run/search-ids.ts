/** Identifies a service's search across commands, until one of them finishes it. */
import { randomUUID } from "node:crypto";
import type { CampaignReport } from "../../../campaign/search/ledger.ts";
import { type EntryKey, readEntry, writeEntry } from "../../../engine/files/disk-cache.ts";
import type { Job } from "../../../engine/registry/job.ts";

const keyOf = ({ scenario, policy }: Job): EntryKey => [
  "unfinished search",
  process.cwd(),
  policy,
  scenario.name,
];

/** Gives each search the id under which its results are stored: that of an unfinished one, or a new one. */
export function withSearchIds<Own extends Job>(jobs: readonly Own[]): Own[] {
  return jobs.map((job) => {
    // With `--changed`, passing pairs are stored by the code that they ran.
    if (job.trials === undefined || job.trials.code !== undefined) return job;
    const searchId = (readEntry(keyOf(job)) as string | null | undefined) ?? randomUUID();
    writeEntry(keyOf(job), searchId);
    return { ...job, trials: { ...job.trials, searchId } };
  });
}

/**
 * Makes the next command search again from the start, unless time or a signal has left a search unfinished.
 * The searches end together, or a small budget would repeat the first one forever.
 */
export function forgetFinishedSearches(jobs: readonly Job[], { rows, stoppedBy }: CampaignReport): void {
  const searches = jobs.filter(({ trials }) => trials !== undefined);
  const isFinished = ({ scenario, policy }: Job): boolean =>
    rows.some((row) => row.scenario === scenario.name && row.policy === policy && row.isComplete);
  if ((stoppedBy === "time" || stoppedBy === "signal") && !searches.every(isFinished)) return;
  for (const job of searches) writeEntry(keyOf(job), null);
}
