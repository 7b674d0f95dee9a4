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
  /**
   * How many of the faults, injected one per run, had their intended effect in a run that passed: the call
   * failed, lost its response or was late.
   */
  readonly covered: number;
  /**
   * The number of faults to try, one per run: three for each call and query, and one for each timer. It
   * includes those that could not be injected.
   */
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

/**
 * Replaces those messages for a call that waits for no other machine, because the scenario may well have
 * faults of the network.
 */
export const NO_LOCAL_FAULT = "the call waits for no message, and no other fault of the scenario fits";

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
 * Removes from `untried` the outcomes that no fault of the scenario can cause. The user chose the scenario,
 * so these gaps must not fail a test.
 */
export function withinScenario(coverage: SimulationCoverage): SimulationCoverage {
  const untried = coverage.untried.filter(
    ({ outcome, reason }) => ![NO_SUCH_FAULT[outcome], NO_LOCAL_FAULT].includes(reason),
  );
  return { ...coverage, untried };
}

/**
 * Returns one warning for each reason why faults were not tried. Each warning completes the sentence
 * "simulate() did not check ...".
 */
export function coverageWarnings({ total, untried }: SimulationCoverage): string[] {
  return [...groupBy(untried, ({ reason }) => reason)].map(([reason, faults]) => {
    const places = Array.from(groupBy(faults, ({ source, call }) => source || call).values(), (atPlace) => {
      const { source, call } = atPlace[0];
      const outcomes = [...new Set(atPlace.map(({ outcome }) => outcome))].join(", ");
      return `\n  ${`${source} ${call}`.trim()}: ${outcomes}`;
    });
    const more = places.length > PLACES_SHOWN ? `\n  and ${places.length - PLACES_SHOWN} more` : "";
    return `${faults.length} of ${total} single faults, because ${reason}:${places.slice(0, PLACES_SHOWN).join("")}${more}`;
  });
}
