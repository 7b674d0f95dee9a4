/** An explanation opens with at most this many steps, and folds the others. */
export const DECISIVE_STEPS_MAX = 10;

/**
 * Selects the steps to show first in the explanation of a service's failure. Suspect calls have the highest
 * priority, then faults and program output, then the latest other calls.
 */
export function openingSteps<Step extends { readonly call: number | null }>(
  steps: readonly Step[],
  isSuspect: (step: Step) => boolean,
): Step[] {
  const importance = (step: Step): number => (isSuspect(step) ? 2 : step.call === null ? 1 : 0);
  const kept = new Set(steps.toSorted((a, b) => importance(a) - importance(b)).slice(-DECISIVE_STEPS_MAX));
  return steps.filter((step) => kept.has(step));
}
