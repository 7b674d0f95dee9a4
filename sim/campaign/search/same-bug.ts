/**
 * Recognizes findings that share one bug in a service, even if they come from different invariants and
 * scenarios.
 */
import { isTrialScenario, NO_DUPLICATE_EFFECTS, NO_RACES } from "../trials/trials.ts";
import type { Finding } from "./findings.ts";

const PLACE = / at \S+:\d+:\d+$/;
const KINDS: Readonly<Record<string, string>> = { [NO_RACES]: "race", [NO_DUPLICATE_EFFECTS]: "repeat" };

/**
 * Returns keys that identify a finding's bug: findings that share one are the same bug. A source line alone
 * is not enough, because a race and a missing transaction may share a line.
 */
export function marksOf({ scenario, policy, name, violation, diagnosis }: Finding): string[] {
  const error = violation?.error;
  const isTrial = isTrialScenario(scenario);
  const kind = isTrial ? (error === undefined ? KINDS[name] : undefined) : diagnosis?.kind;
  const source = isTrial ? violation?.source : diagnosis?.source;
  const marks = [
    ...(kind !== undefined && source ? [[kind, source.file, source.line]] : []),
    // Mask the numbers in the message, because addresses and ids differ between runs.
    ...(error === undefined
      ? []
      : [[error.replace(PLACE, "").replaceAll(/\d+/g, "#"), PLACE.exec(error)?.[0]]]),
  ];
  return marks.map((mark) => JSON.stringify([policy, ...mark]));
}
