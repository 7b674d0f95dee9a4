/** One bug of a service may break several invariants, in trials and in random scenarios. */
import { isTrialScenario, NO_DUPLICATE_EFFECTS, NO_RACES } from "../trials/trials.ts";
import type { Finding } from "./findings.ts";

const PLACE = / at \S+:\d+:\d+$/;
const KINDS: Readonly<Record<string, string>> = { [NO_RACES]: "race", [NO_DUPLICATE_EFFECTS]: "repeat" };

/** Findings that share a mark have the same bug. A line alone is none: a race and a missing transaction may meet in one. */
export function marksOf({ scenario, policy, name, violation, diagnosis }: Finding): string[] {
  const error = violation?.error;
  const isTrial = isTrialScenario(scenario);
  const kind = isTrial ? (error === undefined ? KINDS[name] : undefined) : diagnosis?.kind;
  const source = isTrial ? violation?.source : diagnosis?.source;
  const marks = [
    ...(kind !== undefined && source ? [[kind, source.file, source.line]] : []),
    // Addresses and ids differ from run to run.
    ...(error === undefined
      ? []
      : [[error.replace(PLACE, "").replaceAll(/\d+/g, "#"), PLACE.exec(error)?.[0]]]),
  ];
  return marks.map((mark) => JSON.stringify([policy, ...mark]));
}
