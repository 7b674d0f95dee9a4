import { SCALES_OUT } from "../../../campaign/trials/trials.ts";
import { reported, type TrialFinding, type TriedPair, UNTESTED } from "../results.ts";

export const HELD: TriedPair = { orderCount: 1, suspect: null };

const plain = (summary: string): TrialFinding => ({
  invariant: SCALES_OUT,
  summary,
  notes: [],
  operations: [],
});

/** The result for a comparison that was skipped, for a reason that the user can fix. */
export function notCompared(why: string): TriedPair {
  const warning = `One instance was not compared with two: ${why}.`;
  return { ...UNTESTED, suspect: { warning, describe: () => plain(warning) } };
}

export function nominated(causes: readonly string[]): TriedPair {
  const cause = causes.join("; ");
  const suspicion = `Two instances differed from one during the search (${cause}), but not in a run of their own.`;
  return {
    orderCount: 1,
    cause,
    suspicion,
    suspect: { warning: undefined, describe: () => plain(suspicion) },
  };
}

export const confirmed = (finding: TrialFinding, isFailure: boolean): TriedPair => ({
  ...reported(finding, isFailure),
  ...(!isFailure && { hasHealed: true }),
});
