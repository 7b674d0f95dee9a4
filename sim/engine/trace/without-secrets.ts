import type { Replay } from "./replay.ts";

/**
 * Hides the secrets in a replay, for reports. The result's plan no longer reproduces the run, and its events
 * no longer match the hash.
 */
export function withoutSecrets(replay: Replay): Replay {
  const { hideSecrets, outcome, events, calls } = replay;
  if (hideSecrets === undefined) return replay;
  const parts = {
    events,
    calls,
    lostWrites: replay.lostWrites ?? [],
    uncaught: replay.uncaught ?? [],
    history: outcome.record.history,
    violations: outcome.violations,
    operations: outcome.plan.operations,
    called: outcome.record.plan.operations,
  };
  // A first pass learns the secrets, because a value may occur before the place that identifies it as a
  // secret.
  hideSecrets([parts.history, events]);
  const { history, violations, operations, called, ...shown } = hideSecrets(parts);
  const plan = { ...outcome.plan, operations };
  const record = { ...outcome.record, plan: { ...outcome.record.plan, operations: called }, history };
  return {
    ...replay,
    ...shown,
    outcome: { ...outcome, plan, violations, record },
  };
}
