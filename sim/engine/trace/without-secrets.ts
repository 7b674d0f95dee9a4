import type { Replay } from "./replay.ts";

/** A replay as reports show it. Its plan no longer repeats the run, and its events no longer have its hash. */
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
  // The first pass finds values that are named as secrets only after they have occurred.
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
