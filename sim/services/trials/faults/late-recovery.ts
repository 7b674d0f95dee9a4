/**
 * Distinguishes work that is stuck forever from work that a late cleanup job finishes, by skipping a day
 * ahead.
 */
import type { Observation } from "../observation.ts";
import type { TrialRunner } from "../trial-runner.ts";
import { skipDay } from "../skip-time.ts";
import type { Attempt } from "./attempt.ts";
import type { EffectDiff } from "./effect-diff.ts";
import type { OpenTrial } from "./open-trial.ts";
import { isSameValue } from "./stuck-values.ts";
import type { FaultVerdict } from "./verdict.ts";

/** Whether the failure consists only of unfinished work, which could still complete later. */
export const isStuck = ({ first: { diff } }: Attempt, verdict: FaultVerdict | null): boolean =>
  verdict?.isFailure === true &&
  ["unfinished", "incomplete", "half-done", "repaired"].includes(verdict.kind) &&
  diff.extent === "partial" &&
  diff.stuck.length > 0;

/** Whether the stuck values have moved on. Giving up while a charge remains does not count as recovery. */
export function hasRecovered(before: EffectDiff, after: EffectDiff): boolean {
  const kept = before.stuck.filter((each) => after.stuck.some((other) => isSameValue(each, other)));
  const hasMoved =
    kept.length < before.stuck.length && (after.stuck.length === 0 || after.extent !== "partial");
  const isGivenUp = after.extent === "recorded" || after.missing.length > after.extra.length;
  return hasMoved && !(isGivenUp ? after.rows : after.doubled).some(({ isCritical }) => isCritical);
}

export async function recoversLate(
  runner: TrialRunner,
  trial: OpenTrial,
  diffOf: (seen: Observation) => EffectDiff,
): Promise<boolean> {
  const before = diffOf(await trial.look([]));
  runner.requireRestart();
  return skipDay(runner.site, async () => hasRecovered(before, diffOf(await trial.look([]))));
}
