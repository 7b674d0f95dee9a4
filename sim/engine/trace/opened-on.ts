import type { Violation } from "../contract/invariant.ts";
import type { Replay } from "./replay.ts";

/**
 * Sorts a replay's violations so that those of one invariant come first. Every report of a run opens on its
 * first violation.
 *
 * @param story if it begins with the summary of one of these violations, that violation comes first
 */
export function openedOn(replay: Replay, invariant: string | undefined, story = ""): Replay {
  const rank = (each: Violation): number =>
    each.invariant === invariant ? Number(!story.startsWith(each.summary)) : 2;
  const violations = replay.outcome.violations.toSorted((a, b) => rank(a) - rank(b));
  return { ...replay, outcome: { ...replay.outcome, violations } };
}
