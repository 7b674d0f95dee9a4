import type { BugReport } from "./hunt-all.ts";
import { scoreStrategies } from "./strategy-scores.ts";
import { isFound, type Spread, tallyHunts } from "./tally-hunts.ts";

/**
 * Converts bug hunt results to a JSON document that includes every seed range. Infinite numbers become null.
 */
export function bugsDocument(reports: readonly BugReport[], isComplete: boolean): object {
  const strategies = scoreStrategies(reports);
  return {
    version: 1,
    isComplete,
    ...(strategies.length > 1 && { strategies }),
    bugs: reports.map((report) => {
      const { id, name, defect, schedule, base, scenario, expected } = report.bug;
      const { brokenBy, seeds, ms, operations, faults, ...tally } = tallyHunts(report);
      return {
        id,
        name,
        defect,
        schedule,
        base,
        scenario,
        strategy: report.strategy,
        expected,
        isFound: isFound(tallyHunts(report)),
        ...tally,
        brokenBy: Object.fromEntries(brokenBy),
        seeds: finite(seeds),
        ms: finite(ms),
        operations: finite(operations),
        faults: finite(faults),
        hunts: report.hunts.map(({ seeds: range, seedsRun, elapsedMs, detection }) => {
          return { firstSeed: range.first, seedsRun, ms: Math.round(elapsedMs), detection };
        }),
      };
    }),
  };
}

function finite({ median, p90 }: Spread): Readonly<Record<keyof Spread, number | null>> {
  const orNull = (value: number): number | null => (Number.isFinite(value) ? Math.round(value) : null);
  return { median: orNull(median), p90: orNull(p90) };
}
