/** Compares strategies by the time that they take to find the same defects in the same ranges of seeds. */
import { sumOf } from "../../engine/kernel/collections.ts";
import type { BugReport } from "./hunt-all.ts";
import type { Hunt } from "./hunt.ts";

export interface StrategyScore {
  readonly strategy: string;
  /** The number of bug searches (one per bug and seed range) that every strategy completed. */
  readonly hunts: number;
  readonly found: number;
  readonly seeds: number;
  /**
   * The total time spent running and checking in the bug searches that every strategy completed, in
   * milliseconds.
   */
  readonly ms: number;
  /**
   * This strategy's time to find a bug divided by the first strategy's, as a geometric mean over all bug
   * searches. Null if there are no searches.
   */
  readonly ratio: Ratio | null;
}

export interface Ratio {
  readonly mean: number;
  /**
   * The mean plus and minus two standard errors, which is a confidence interval of about 95 %. Null if fewer
   * than 10 bug searches were compared.
   */
  readonly interval: readonly [low: number, high: number] | null;
}

/**
 * The fewest bug searches for which a confidence interval is reported. With fewer, two standard errors would
 * understate the uncertainty.
 */
const INTERVAL_HUNTS_MIN = 10;

/**
 * Scores each search strategy. A search that finds no bug counts only with the time that it took, which
 * favours a strategy that misses bugs.
 */
export function scoreStrategies(reports: readonly BugReport[]): StrategyScore[] {
  const strategies = [...new Set(reports.flatMap(({ strategy }) => strategy ?? []))];
  const byStrategy = strategies.map((strategy) =>
    huntsByName(reports.filter((report) => report.strategy === strategy)),
  );
  const [first = new Map<string, Hunt>()] = byStrategy;
  const shared = [...first].filter(([name]) => byStrategy.every((hunts) => hunts.has(name)));
  return strategies.map((strategy, index) => {
    const pairs = shared.map(([name, base]) => ({ base, hunt: byStrategy[index]?.get(name) as Hunt }));
    return {
      strategy,
      hunts: pairs.length,
      found: pairs.filter(({ hunt }) => hunt.detection !== null).length,
      seeds: sumOf(pairs, ({ hunt }) => hunt.seedsRun),
      ms: sumOf(pairs, ({ hunt }) => hunt.elapsedMs),
      ratio: ratioOf(pairs.map(({ base, hunt }) => Math.log(hunt.elapsedMs / base.elapsedMs))),
    };
  });
}

function huntsByName(reports: readonly BugReport[]): Map<string, Hunt> {
  return new Map(
    reports.flatMap(({ bug, hunts }) =>
      hunts.map((hunt) => [`${bug.name} ${hunt.seeds.first}`, hunt] as const),
    ),
  );
}

function ratioOf(logarithms: readonly number[]): Ratio | null {
  const count = logarithms.length;
  if (count === 0) return null;
  const mean = sumOf(logarithms, (each) => each) / count;
  if (count < INTERVAL_HUNTS_MIN) return { mean: Math.exp(mean), interval: null };
  const variance = sumOf(logarithms, (each) => (each - mean) * (each - mean)) / (count - 1);
  const margin = 2 * Math.sqrt(variance / count);
  return { mean: Math.exp(mean), interval: [Math.exp(mean - margin), Math.exp(mean + margin)] };
}
