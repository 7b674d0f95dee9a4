/** The checks that all programs get. They warn, unless a system makes them invariants. `sim/services/calls/checks` carries them out. */
import type { Invariant } from "../../engine/contract/invariant.ts";
import { ALL_OR_NONE, checkedIn, NO_DUPLICATE_EFFECTS, NO_RACES, SCALES_OUT } from "./trials.ts";

const SUMMARIES = {
  [NO_DUPLICATE_EFFECTS]: "No retry, redelivery or job that runs again takes effect twice.",
  "no-hanging-calls": "No call without a timeout still waits after the faults are over.",
  "no-leaks": "No transaction stays open, and no connections or intervals pile up.",
  reconnects: "A program uses its backend again once that is back.",
  "graceful-shutdown": "After SIGTERM, a program answers the requests that it has read.",
  [NO_RACES]: "Overlapping requests end as one of their sequential orders does.",
  [ALL_OR_NONE]:
    "A request that meets a fault has all of its effect or none, and all if it was acknowledged.",
  [SCALES_OUT]: "Two instances answer, push and store what one does.",
};

export type CheckName = keyof typeof SUMMARIES;
export const CHECK_NAMES = Object.keys(SUMMARIES) as readonly CheckName[];

/** What a built-in check demands. Undefined for any other name. */
export const checkSummary = (name: string): string | undefined =>
  Object.hasOwn(SUMMARIES, name) ? SUMMARIES[name as CheckName] : undefined;

/** These read the calls of any run. The others need trials. */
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
