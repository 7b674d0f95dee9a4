import type { Plan } from "../contract/plan.ts";
import { CLIENT_PATIENCE_MS } from "../run/calls.ts";
import { isTerm } from "../world/faults/term.ts";

/**
 * Gives the last operation its whole deadline, even if it has to wait as long for the one before. Each term gets the time for a stalled
 * election and a deadline. Returns the same plan if it has that time already, or waits for `progress`.
 */
export function withTimeToFinish(plan: Plan): Plan {
  if (plan.progress !== undefined) return plan;
  const { operations, faults, phases } = plan;
  const terms = faults.filter(isTerm);
  const termsEndMs = Math.max(
    0,
    ...terms.map(({ startMs, waitMs }) => Math.ceil(startMs + terms.length * (waitMs + plan.deadlineMs))),
  );
  const healMs = Math.max(phases.healMs, termsEndMs);
  const endMs = operations.reduce(
    (latestMs, { atMs, deadlineMs = plan.deadlineMs }) =>
      Math.max(latestMs, Math.ceil(atMs + 2 * (deadlineMs + CLIENT_PATIENCE_MS))),
    Math.max(phases.endMs, healMs),
  );
  if (endMs === phases.endMs) return plan;
  // A plan with a recovery phase was not ended early, so its terms keep their time.
  if (phases.healMs < phases.endMs) return { ...plan, phases: { ...phases, endMs } };
  return {
    ...plan,
    faults: faults.map((fault) => (isTerm(fault) ? { ...fault, endMs: healMs } : fault)),
    phases: { healMs, settleMs: healMs, endMs },
  };
}
