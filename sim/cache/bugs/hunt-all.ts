import type { Scenario } from "../../engine/plan/scenario/scenario.ts";
import type { SeedRange } from "../../engine/registry/job.ts";
import type { Bug } from "./bug.ts";
import type { Hunt } from "./hunt.ts";
import type { Hunters } from "./hunter-pool.ts";

/** The distance between the first seeds of two ranges, so that ranges never overlap. */
export const RANGE_SEEDS_MAX = 1_000_000;

/** The seeds of a range, by its number from 0. */
export function rangeOf(index: number, seedsMax: number): SeedRange {
  const first = index * RANGE_SEEDS_MAX + 1;
  return { first, last: first + seedsMax - 1 };
}

/** The results of all hunts for one defect with one strategy. */
export interface BugReport {
  readonly bug: Bug;
  /** Undefined for that of the scenario. */
  readonly strategy?: string | undefined;
  /** In the order of the ranges. There are fewer if the hunt was stopped. */
  readonly hunts: readonly Hunt[];
}

export interface HuntAllOptions {
  readonly bugs: readonly Bug[];
  readonly scenarioOf: (bug: Bug) => Scenario;
  /** Each of them hunts in every range. Default: that of the scenario. */
  readonly strategies?: readonly string[] | undefined;
  readonly ranges: number;
  /** The most seeds to run in each range. */
  readonly seedsMax: number;
  readonly hunters: Hunters;
  readonly signal?: AbortSignal | undefined;
  /** Called with each report once it and all before it are complete. */
  readonly onBug?: ((report: BugReport) => void) | undefined;
  readonly onHunt?: ((done: number, total: number) => void) | undefined;
}

/** Hunts every defect in every range. If it is stopped, it returns the complete results. */
export async function huntAll(options: HuntAllOptions): Promise<readonly BugReport[]> {
  const { bugs, scenarioOf, ranges, seedsMax, hunters, signal } = options;
  const strategies: readonly (string | undefined)[] = options.strategies ?? [undefined];
  const rows = bugs.flatMap((bug) => strategies.map((strategy): Row => ({ bug, strategy, hunts: [] })));
  // Strategies take turns, each first in another range, so that a busy machine or cold code slows all of them alike.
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

/** A report while its hunts run: those that have ended are at the places of their ranges. */
interface Row extends Omit<BugReport, "hunts"> {
  readonly hunts: Hunt[];
}

function reportOf({ hunts, ...row }: Row): BugReport {
  return { ...row, hunts: hunts.filter(({ isComplete }) => isComplete) };
}
