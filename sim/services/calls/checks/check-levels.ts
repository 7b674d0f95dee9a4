/** Defines which built-in checks analyze recorded calls, and which checks can fail a run. */
import { SUMMARIES } from "../../../campaign/trials/built-in-checks.ts";
import { ALL_OR_NONE, checkedIn, NO_RACES, SCALES_OUT } from "../../../campaign/trials/trials.ts";
import type { Invariant } from "../../../engine/contract/invariant.ts";

type CheckName = keyof typeof SUMMARIES;
export const CHECK_NAMES = Object.keys(SUMMARIES) as readonly CheckName[];

/**
 * The checks that only need a run's recorded calls. The other checks need separate experiments with races or
 * faults.
 */
export type CallCheckName = Exclude<CheckName, typeof NO_RACES | typeof ALL_OR_NONE | typeof SCALES_OUT>;
export const CALL_CHECK_NAMES = CHECK_NAMES.filter(
  (name) => name !== NO_RACES && name !== ALL_OR_NONE && name !== SCALES_OUT,
);

export type CheckLevels = Readonly<Partial<Record<CheckName, "warn" | "fail" | "off">>>;

export function failingChecks(levels: CheckLevels): Invariant[] {
  const failing = CHECK_NAMES.filter((name) => levels[name] === "fail");
  return failing.map((name) => ({
    name,
    summary: SUMMARIES[name],
    isUnconditional: true,
    needsTrials: !checkedIn(null, failing).includes(name),
    looksInside: true,
    check: ({ checkFindings = [] }) => checkFindings.filter(({ invariant }) => invariant === name),
  }));
}
