import { count } from "../../../campaign/report/text/units.ts";
import { cacheFolder } from "../../../engine/files/disk-cache.ts";
import type { Job } from "../../../engine/registry/job.ts";
import type { Unchanged } from "../../machine-file/changes/held-pairs.ts";
import { type CliContext, printText } from "../../../cli/context.ts";

/**
 * Implements `--changed`: marks the pairs of requests that need no new search for races because their code is
 * unchanged, and prints why the other pairs are still searched.
 */
export function markUnchangedPairs({ process }: CliContext, job: Job, unchanged: Unchanged | undefined): Job {
  const { trials, policy } = job;
  if (trials === undefined || unchanged === undefined) return job;
  const seeds = new Set(unchanged.seeds);
  const { pairs, scenario } = trials;
  const whyElse =
    cacheFolder() === null
      ? "the disk cache is off"
      : "no earlier search with --changed is known to have passed them";
  const why = seeds.size === pairs.length ? "" : `, since ${unchanged.why ?? whyElse}`;
  const amount = `${count(pairs.length - seeds.size)} of ${count(pairs.length)}`;
  const survey = trials.code?.isRenewed === true ? "; the earlier analysis of the requests still holds" : "";
  printText(process.stderr, `${policy}: ${scenario}: --changed searches ${amount}${why}${survey}`);
  const marked = pairs.map((each, at) => (seeds.has(at + 1) ? { ...each, isUnchanged: true } : each));
  return { ...job, trials: { ...trials, pairs: marked } };
}
