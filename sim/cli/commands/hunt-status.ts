import { coverageOf } from "../../campaign/report/campaign/coverage.ts";
import { count, counted, percent, rate, span } from "../../campaign/report/text/units.ts";
import { visible } from "../../campaign/report/text/visible.ts";
import { type CampaignDocument, documentFindings } from "../../campaign/search/document/document.ts";
import { groupFindings } from "../../campaign/search/finding-groups.ts";
import { countErrors } from "../../campaign/search/tally.ts";
import type { Job } from "../../engine/registry/job.ts";
import { subjectName } from "../../engine/contract/subject.ts";
import { createStatusLine } from "../status-line.ts";

/** Says how a hunt is getting on: all the time in a terminal, and once a minute in a log. */
export interface HuntStatus {
  readonly show: (runs: number, job: Job) => void;
  /** Takes the line away, so that something else can be printed in its place. */
  readonly clear: () => void;
  /** Reads what was found so far. */
  readonly read: (document: CampaignDocument) => void;
}

/** @param forMs how long the hunt is to take; null if it has no end */
export function createHuntStatus(
  stderr: NodeJS.WriteStream,
  forMs: number | null,
  elapsedMs: () => number,
): HuntStatus {
  const line = createStatusLine(stderr);
  let runsBefore: number | null = null;
  let found = "";
  let errorCount = 0;
  const progressText = (runs: number): string => {
    const time = span(elapsedMs()) + (forMs === null ? "" : ` of ${span(forMs)}`);
    runsBefore ??= runs;
    const errors = errorCount === 0 ? "" : ` and ${count(errorCount)} that ended in an error`;
    return `${time}: ${count(runs - errorCount)} runs${errors}, ${rate(((runs - runsBefore) * 1000) / elapsedMs())}/s${found}`;
  };
  return {
    show: (runs, { scenario, policy }) =>
      line.show(visible(`${progressText(runs)}; ${scenario.name} ${subjectName(policy)}`)),
    clear: line.clear,
    read(document) {
      found = foundText(document);
      errorCount = document.rows.reduce((sum, { tally }) => sum + countErrors(tally), 0);
      const runs = document.rows.reduce((sum, { tally }) => sum + tally.seedCount, 0);
      if (!stderr.isTTY) stderr.write(`${progressText(runs)}\n`);
    },
  };
}

function foundText(document: CampaignDocument): string {
  const failures = documentFindings(document).filter(({ isExpected }) => !isExpected);
  const novelties = coverageOf(document.rows, document.campaign.seeds).map(({ novelty }) => novelty);
  const total = novelties.reduce((sum, novelty) => sum + novelty.total, 0);
  const fresh = novelties.reduce((sum, novelty) => sum + novelty.newInLastTenth, 0);
  const share = total === 0 ? "" : `, ${percent(fresh / total)} of the behaviour new in the last tenth`;
  return `, ${counted(groupFindings(failures).length, "problem")}${share}`;
}
