/**
 * Counts the write requests that a bug search can cover, by sending the requests of a newly generated system
 * definition file. `init` and `record` store the count in that file as `searchedWrites`.
 */
import { performance } from "node:perf_hooks";
import { SCALE_OUT } from "../../../campaign/trials/trials.ts";
import { AbortedError } from "../../../engine/kernel/kernel.ts";
import { bindServices } from "../../machine-file/bind-services.ts";
import { printLines } from "../../../cli/context.ts";
import { createStatusLine, showWhile } from "../../../cli/status-line.ts";

const SURVEY_MS_MAX = 60_000;

/**
 * A whole search for races was measured at 5 to 12 times the cost of this survey, and other searches need
 * time too.
 */
const BUDGET_PER_SURVEY = 15;

/**
 * The `--time-budget` for a first search, of at least two minutes. @param surveyCpuMs the CPU time of
 * `countSearchedWrites`
 */
export const suggestedBudget = (surveyCpuMs: number): string =>
  `${Math.max(2, Math.ceil((BUDGET_PER_SURVEY * surveyCpuMs) / 60_000))}m`;

/**
 * Counts the write requests that a bug search can cover in each variant of the system, and returns the
 * smallest count. Returns 0 if counting fails or takes too long.
 */
export async function countSearchedWrites(stderr: NodeJS.WriteStream, file: string): Promise<number> {
  try {
    const status = createStatusLine(stderr, "when slow");
    return await showWhile(status, "Counting the writes to search", survey(file));
  } catch (error) {
    // Only warn, because the generated system definition works without the count, and a later search will
    // report the same error in full.
    const why =
      error instanceof AbortedError
        ? `took over ${SURVEY_MS_MAX / 1000} s`
        : `failed (${String(error).split("\n")[0]})`;
    printLines(stderr, [
      `Counting the writes to search ${why}. To guard that count, add searchedWrites: N beside workingWrites in the machine file; run prints N as "Writes searched".`,
    ]);
    return 0;
  }
}

async function survey(file: string): Promise<number> {
  const system = await bindServices(file);
  const endMs = performance.now() + SURVEY_MS_MAX;
  const counts: number[] = [];
  for (const { name } of system.policies) {
    // The count is the same for every kind of search. Use `SCALE_OUT`, which covers every accepted request
    // without the cost of listing all pairs of racing requests.
    const found = await system.trials?.findPairs(name, SCALE_OUT, () => performance.now() > endMs);
    counts.push(typeof found === "object" && "pairs" in found ? (found.requests?.searchable.length ?? 0) : 0);
  }
  return Math.min(...counts);
}
