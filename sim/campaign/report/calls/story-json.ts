import type { Violation } from "../../../engine/contract/invariant.ts";
import { callStory } from "../../explain/calls/call-story.ts";
import type { Replay } from "../../../engine/trace/replay.ts";
import { failuresFirst } from "../run/certificate.ts";
import { describeCalls } from "./described-calls.ts";
import { warningsOf } from "../../../engine/contract/built-in-checks.ts";

/** A broken run may have thousands of violations. */
const STORIES_MAX = 20;

/** What `replay --json` prints. */
export function storyJson(
  replay: Replay,
  whyExpected: (violation: Violation) => string | null,
  hasAllCalls: boolean,
): string {
  const { outcome, traceHash, calls } = replay;
  const { scenario, policy, seed } = outcome.plan;
  const violations = failuresFirst(outcome.violations, whyExpected).map((violation, at) => ({
    invariant: violation.invariant,
    summary: violation.summary,
    operations: violation.operations.map(({ id }) => id),
    isExpected: whyExpected(violation) !== null,
    callStory: calls.length > 0 && at < STORIES_MAX ? describeCalls(callStory(replay, violation)) : null,
  }));
  const warnings = warningsOf(outcome.record).map(({ invariant: name, summary, notes }) => ({
    name,
    summary,
    notes,
  }));
  return JSON.stringify(
    {
      format: "cache-sim/story",
      version: 1,
      scenario,
      policy,
      seed,
      traceHash,
      violations,
      ...(warnings.length > 0 && { warnings }),
      ...(hasAllCalls && { calls }),
    },
    null,
    2,
  );
}
