/**
 * Defines novelty for guided campaigns on Node.js programs. They have no abstract state, so code coverage,
 * calls and assertions replace state transitions.
 */
import { finalize, mixInt, mixString } from "../../../engine/kernel/mix.ts";
import type { Outcome } from "../../../engine/run/outcome.ts";

/** As in AFL, hit counts are bucketed, so code that runs much more or less often also counts as new. */
const bucketOf = (count: number): number => (count === 1 ? 0 : count < 8 ? 1 : 2);

export function withProgramNovelty(outcome: Outcome): Outcome {
  const { behaviour, coverage, record } = outcome;
  if (coverage === undefined) return outcome;
  const assertions = (record.assertions ?? []).map(({ status, message }) => `${status} ${message}`);
  const hashes = new Set([...coverage.calls, ...assertions].map((text) => finalize(mixString(0, text))));
  for (const { file, points, counts } of coverage.code) {
    const hash = mixString(1, file);
    for (const [at, count] of counts.entries()) {
      if (count > 0 && points[at]?.[0] !== "statement")
        hashes.add(finalize(mixInt(mixInt(hash, at), bucketOf(count))));
    }
  }
  return { ...outcome, behaviour: { ...behaviour, transitions: [...hashes].sort((a, b) => a - b) } };
}
