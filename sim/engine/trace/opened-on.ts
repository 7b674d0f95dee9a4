import type { Replay } from "./replay.ts";

/** The same run, with the violations of this invariant first. Every report of a run opens on the first. */
export function openedOn(replay: Replay, invariant: string | undefined): Replay {
  const rank = (each: { readonly invariant: string }): number => Number(each.invariant !== invariant);
  const violations = replay.outcome.violations.toSorted((a, b) => rank(a) - rank(b));
  return { ...replay, outcome: { ...replay.outcome, violations } };
}
