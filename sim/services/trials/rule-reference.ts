/**
 * Links a finding to its rule in the manual. The manual has no web address, so the link names the copy in the
 * installed package.
 */
import { ADVICE, TRIAL_SCENARIOS, trialChecksOf } from "../../campaign/trials/trials.ts";

/** A relative path, so that reports are the same on every computer and can be shared and merged. */
const PREFIX = `${ADVICE.rule}node_modules/cache-sim/`;

/**
 * @param check selects the manual page, since several searches have rules with the same name, such as `crash`
 */
export function ruleNotes(check: string, rule: string | undefined): string[] {
  const scenario = Object.keys(TRIAL_SCENARIOS).find((name) => trialChecksOf(name).includes(check));
  return scenario === undefined || rule === undefined
    ? []
    : [`${PREFIX}docs/reference/${scenario}.md#${rule}`];
}

/** Parses the manual page and rule from a note made by `ruleNotes`. Returns null for any other note. */
export function linkedRule(note: string): { readonly page: string; readonly rule: string } | null {
  const [address, rule] = note.split("#");
  const page = Object.keys(TRIAL_SCENARIOS)
    .map((scenario) => `docs/reference/${scenario}.md`)
    .find((each) => address === PREFIX + each);
  return page === undefined || rule === undefined ? null : { page, rule };
}
