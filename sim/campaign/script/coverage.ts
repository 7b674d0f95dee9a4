/** Reports which single faults a script was tested with, as the result of `simulate()` and as warnings. */
import { groupBy } from "../../engine/kernel/collections.ts";
import { outputText } from "../../engine/files/output.ts";

export interface UntriedFault {
  /** The call, query or timer, such as `delete("price") on n1`. */
  readonly call: string;
  /** Where the call is made, as `file:line`. Empty if that is unknown. */
  readonly source: string;
  readonly outcome: "fails" | "loses its response" | "is late";
  readonly reason: string;
}

/** The result of `simulate()` when it has a scenario. */
export interface SimulationCoverage {
  /** A phrase such as "31 of 33 single faults". */
  readonly summary: string;
  /** How many single faults made their call fail, lose its response or be late as intended, in a run that passed. */
  readonly covered: number;
  /** The number of single faults: three for each call and query, and one for each timer, whether or not they could be set up. */
  readonly total: number;
  readonly untried: readonly UntriedFault[];
}

export const NO_SWEEP: SimulationCoverage = Object.freeze({
  summary: "no sweep of single faults",
  covered: 0,
  total: 0,
  untried: Object.freeze([]),
});

/** The message for each way of disturbing a call that the scenario has no suitable fault for. */
export const NO_SUCH_FAULT: Readonly<Record<UntriedFault["outcome"], string>> = {
  fails: "the scenario has no fault that can make the call fail",
  "loses its response": "the scenario has no fault that can lose the call's response",
  "is late": "the scenario has no fault that can delay the call",
};

const PLACES_SHOWN = 5;

export function coverageOf(total: number, untried: readonly UntriedFault[]): SimulationCoverage {
  const covered = total - untried.length;
  return {
    summary: `${covered} of ${total} single faults`,
    covered,
    total,
    untried: untried.map((each) => ({ ...each, call: outputText(each.call) })),
  };
}

/**
 * Removes the untested cases for which the scenario has no suitable fault. The user chose that scenario, so they must not fail a
 * test.
 */
export function withinScenario(coverage: SimulationCoverage): SimulationCoverage {
  const untried = coverage.untried.filter(({ outcome, reason }) => reason !== NO_SUCH_FAULT[outcome]);
  return { ...coverage, untried };
}

/** One warning for each reason. Each completes the sentence "simulate() did not check". */
export function coverageWarnings({ total, untried }: SimulationCoverage): string[] {
  return Array.from(
    groupBy(untried, ({ reason }) => reason),
    ([reason, faults]) => {
      const places = Array.from(groupBy(faults, ({ source, call }) => source || call).values(), (atPlace) => {
        const { source, call } = atPlace[0];
        const outcomes = [...new Set(atPlace.map(({ outcome }) => outcome))].join(", ");
        return `\n  ${`${source} ${call}`.trim()}: ${outcomes}`;
      });
      const more = places.length > PLACES_SHOWN ? `\n  and ${places.length - PLACES_SHOWN} more` : "";
      return `${faults.length} of ${total} single faults, because ${reason}:${places.slice(0, PLACES_SHOWN).join("")}${more}`;
    },
  );
}
