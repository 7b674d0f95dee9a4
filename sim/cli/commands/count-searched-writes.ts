/** Computes the `searchedWrites` setting of a machine file that `init` or `record` has written, by trying its requests. */
import { performance } from "node:perf_hooks";
import { SCALE_OUT } from "../../campaign/trials/trials.ts";
import { AbortedError } from "../../engine/kernel/kernel.ts";
import { bindServices } from "../../services/machine-file/bind-services.ts";
import { printLines } from "../context.ts";
import { createStatusLine, showWhile } from "../status-line.ts";

const SURVEY_MS_MAX = 60_000;

/** Returns the smallest count among the system's variants, or 0 if counting fails or takes too long. */
export async function countSearchedWrites(stderr: NodeJS.WriteStream, file: string): Promise<number> {
  try {
    return await showWhile(
      createStatusLine(stderr, "when slow"),
      "Counting the writes to search",
      survey(file),
    );
  } catch (error) {
    // The machine file works without the count, and a search reports its own errors in full.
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
    // Any trial scenario would give the same count. `SCALE_OUT` covers every accepted request, without the cost of listing all
    // races.
    const found = await system.trials?.findPairs(name, SCALE_OUT, () => performance.now() > endMs);
    counts.push(typeof found === "object" && "pairs" in found ? (found.requests?.searchable.length ?? 0) : 0);
  }
  return Math.min(...counts);
}
