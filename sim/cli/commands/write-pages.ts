import { rm } from "node:fs/promises";
import { join } from "node:path";
import { releaseFlags, replayCommand, strategyFlag } from "../../campaign/report/text/command-line.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import type { Finding } from "../../campaign/search/findings.ts";
import { pageFileName } from "../../campaign/search/plan-files.ts";
import { writeFileWhole } from "../../engine/files/write-file.ts";
import { startPages } from "../workers/pages.ts";

/** A finding, and the plan of its seed. */
export interface FoundPlan {
  readonly finding: Finding;
  readonly plan: Plan;
}

export interface PagesOptions {
  readonly isStrict: boolean;
  /** The file of the scenario, to name in the line that replays the run. */
  readonly fileOf: (finding: Finding) => string;
}

/**
 * Replays each plan and writes a page beside it. A plan whose run cannot end, or does not fit into memory, gets no page.
 *
 * @returns the number of pages; throws if a file cannot be written
 */
export async function writePages(
  found: readonly FoundPlan[],
  folder: string,
  { isStrict, fileOf }: PagesOptions,
): Promise<number> {
  const byName = new Map(found.map((each) => [pageFileName(each.finding), each]));
  const pages = startPages();
  let count = 0;
  try {
    for (const [name, { finding, plan }] of byName) {
      const flags = [...strategyFlag(finding.strategy), ...releaseFlags(finding.releases)];
      const command = replayCommand(fileOf(finding), finding, plan.seed, flags);
      const page = await pages.pageOf({ plan, command, isStrict });
      if (page === null) {
        // An older page shows another run.
        await rm(join(folder, name), { force: true });
        continue;
      }
      await writeFileWhole(join(folder, name), page);
      count++;
    }
  } finally {
    await pages.close();
  }
  return count;
}
