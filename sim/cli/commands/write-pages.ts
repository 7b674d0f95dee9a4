import { rm } from "node:fs/promises";
import { join } from "node:path";
import { releaseFlags, replayCommand, strategyFlag } from "../../campaign/report/text/command-line.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import type { Finding } from "../../campaign/search/findings.ts";
import { pageFileName } from "../../campaign/search/plan-files.ts";
import { writeFileWhole } from "../../engine/files/write-file.ts";
import { startWorkers } from "../../campaign/search/worker-pool.ts";

export interface PageTask {
  readonly kind: "page";
  readonly plan: Plan;
  /** Replays the run. */
  readonly command: string;
  /** Whether every violation is unexpected. */
  readonly isStrict: boolean;
}

/**
 * Makes the pages of runs in a thread of their own: one that does not fit into memory ends the thread, and not the process.
 * Such a page is null, as is that of a run that cannot end.
 */
export async function* pagesOf(
  tasks: ReadonlyMap<string, Omit<PageTask, "kind">>,
): AsyncIterable<[name: string, page: string | null]> {
  if (tasks.size === 0) return;
  const thread = startWorkers<PageTask, string>(1);
  try {
    for (const [name, task] of tasks)
      yield [name, await thread.perform({ kind: "page", ...task }).catch(() => null)];
  } finally {
    await thread.close();
  }
}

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
  const tasks = found.map(({ finding, plan }) => {
    const flags = [...strategyFlag(finding.strategy), ...releaseFlags(finding.releases)];
    const command = replayCommand(fileOf(finding), finding, plan.seed, flags);
    return [pageFileName(finding), { plan, command, isStrict }] as const;
  });
  let count = 0;
  for await (const [name, page] of pagesOf(new Map(tasks))) {
    // An older page shows another run.
    if (page === null) await rm(join(folder, name), { force: true });
    else await writeFileWhole(join(folder, name), page);
    if (page !== null) count++;
  }
  return count;
}
