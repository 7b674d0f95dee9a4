import type { Scenario } from "../../engine/plan/scenario/scenario.ts";
import type { SeedRange } from "../../engine/registry/job.ts";
import type { Bug } from "./bug.ts";
import type { Hunt } from "./hunt.ts";
import type { Hunters } from "./hunter-pool.ts";

/** The distance between the first seeds of two ranges, so that ranges never overlap. */
export const RANGE_SEEDS_MAX = 1_000_000;

/** Returns the seed range with this zero-based index. */
export function rangeOf(index: number, seedsMax: number): SeedRange {
  const first = index * RANGE_SEEDS_MAX + 1;
  return { first, last: first + seedsMax - 1 };
}

/** The results of searching all seed ranges for one bug with one strategy. */
export interface BugReport {
  readonly bug: Bug;
  /** The search strategy, or undefined for the scenario's own. */
  readonly strategy?: string | undefined;
  /**
   * The result of searching each seed range for the bug, in order. Some are missing if the search was
   * interrupted.
   */
  readonly hunts: readonly Hunt[];
}

export interface HuntAllOptions {
  readonly bugs: readonly Bug[];
  readonly scenarioOf: (bug: Bug) => Scenario;
  /**
   * The search strategies, each of which runs on every seed range. Defaults to the scenario's own strategy.
   */
  readonly strategies?: readonly string[] | undefined;
  readonly ranges: number;
  readonly seedsMax: number;
  readonly hunters: Hunters;
  readonly signal?: AbortSignal | undefined;
  /** Called with each report, in order, as soon as it and all earlier reports are complete. */
  readonly onBug?: ((report: BugReport) => void) | undefined;
  readonly onHunt?: ((done: number, total: number) => void) | undefined;
}

/**
 * Searches for every bug in every seed range. If aborted, returns only the results of the searches that had
 * finished.
 */
export async function huntAll(options: HuntAllOptions): Promise<readonly BugReport[]> {
  const { bugs, scenarioOf, ranges, seedsMax, hunters, signal } = options;
  const strategies: readonly (string | undefined)[] = options.strategies ?? [undefined];
  const rows = bugs.flatMap((bug) => strategies.map((strategy): Row => ({ bug, strategy, hunts: [] })));
  // Rotate the order of the strategies between ranges, so that machine load and JIT warm-up affect them all
  // equally.
  const tasks = bugs.flatMap((bug) => {
    const own = rows.filter((row) => row.bug === bug);
    return Array.from({ length: ranges }, (_, range) =>
      own.map((_row, place) => ({ row: own[(place + range) % own.length] as Row, range })),
    ).flat();
  });
  const left = tasks.values();
  let done = 0;
  let reportedCount = 0;

  const isComplete = (row: Row | undefined): row is Row =>
    row !== undefined && reportOf(row).hunts.length === ranges;

  async function work(): Promise<void> {
    for (const { row, range } of left) {
      if (signal?.aborted === true) return;
      const { bug, strategy } = row;
      const scenario = { ...scenarioOf(bug), ...(strategy !== undefined && { strategy }) };
      row.hunts[range] = await hunters.hunt({ bug: bug.name, scenario, seeds: rangeOf(range, seedsMax) });
      options.onHunt?.(++done, tasks.length);
      for (let next = rows[reportedCount]; isComplete(next); next = rows[++reportedCount])
        options.onBug?.(reportOf(next));
    }
  }

  const stop = (): void => hunters.stop();
  signal?.addEventListener("abort", stop, { once: true });
  try {
    await Promise.all(Array.from({ length: hunters.workerCount }, work));
  } finally {
    signal?.removeEventListener("abort", stop);
  }
  return rows.map(reportOf);
}

/** A report under construction. `hunts` is a sparse array of search results, indexed by seed range. */
interface Row extends Omit<BugReport, "hunts"> {
  readonly hunts: Hunt[];
}

function reportOf({ hunts, ...row }: Row): BugReport {
  return { ...row, hunts: hunts.filter(({ isComplete }) => isComplete) };
}
