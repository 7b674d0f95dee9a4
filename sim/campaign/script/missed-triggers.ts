/** Finds the script's own faults that hit nothing, such as a `hold` whose pattern matches no message. */
import { memoized } from "../../engine/kernel/collections.ts";
import type { FaultTrigger } from "../../engine/run/script/script-faults.ts";
import { type Gap, untested } from "./script-gaps.ts";
import { siteLines } from "./timeline.ts";

type Tally = { problem: string; runs: number; missedRuns: number; miss?: string; isFatal?: boolean };

export class MissedTriggers {
  /**
   * By source line and pattern, because the names of machines may differ between seeds, as a leader's does.
   */
  private readonly tallies = new Map<string, Tally>();

  addRun(triggers: readonly FaultTrigger[]): void {
    const sites = new Map<string, FaultTrigger>();
    for (const trigger of triggers) {
      const site = [...siteLines(trigger.at), trigger.pattern].join(" ");
      if (!sites.has(site) || trigger.hasHit()) sites.set(site, trigger);
    }
    for (const [site, { at, hasHit, problem, miss, isFatal }] of sites) {
      const tally = memoized(this.tallies, site, () => ({ problem: "", runs: 0, missedRuns: 0 }));
      tally.runs++;
      if (hasHit() || tally.missedRuns++ > 0) continue;
      tally.problem = [...siteLines(at).slice(0, 1), problem()].join(": ");
      Object.assign(tally, { miss, isFatal: isFatal?.() });
    }
  }

  /**
   * @param hasOtherFaults whether the runs had a scenario's faults, which are expected to prevent some hits
   */
  gaps(hasOtherFaults: boolean, omitsHarmless: boolean): Gap[] {
    return [...this.tallies.values()].flatMap(({ problem, runs, missedRuns, miss, isFatal }): Gap | [] => {
      const unchecked = `${miss ?? "a fault that hit nothing"} in ${missedRuns} of ${runs} runs: ${problem}`;
      if (isFatal === false) return missedRuns < runs || omitsHarmless ? [] : { unchecked };
      if (missedRuns === runs) return { unchecked, failure: untested(problem) };
      return missedRuns === 0 || hasOtherFaults || isFatal ? [] : { unchecked };
    });
  }
}
