import type { Violation } from "../contract/invariant.ts";
import type { Replay } from "./replay.ts";

/**
 * The same run, with the violations of this invariant first. Every report of a run opens on the first.
 *
 * @param story begins with the summary of the one that is meant among these, if it is known
 */
export function openedOn(replay: Replay, invariant: string | undefined, story = ""): Replay {
  const rank = (each: Violation): number =>
    each.invariant === invariant ? Number(!story.startsWith(each.summary)) : 2;
  const violations = replay.outcome.violations.toSorted((a, b) => rank(a) - rank(b));
  return { ...replay, outcome: { ...replay.outcome, violations } };
}
