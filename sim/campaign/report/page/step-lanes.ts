import type { DecisiveStep } from "./payload.ts";

/** The machines that take part in the steps, in the order of their lanes in a sequence diagram. */
export function lanesOf(steps: readonly DecisiveStep[]): string[] {
  const machines = steps.flatMap(({ machine, from }) => [machine, from]).filter((name) => name !== null);
  return [...new Set(machines)].sort();
}
