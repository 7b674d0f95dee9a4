import { policyName } from "./policy-text.ts";

/** The first name of each policy that was renamed. Files, commands and programs may use either name. */
const FIRST_NAMES: ReadonlyMap<string, string> = new Map([["naive", "seed"]]);

/**
 * A policy's text with the first name of the policy. Compare policies by it: it is the same for all names,
 * and whatever was computed from it earlier, such as the ids of findings, stays the same.
 */
export function policyIdentity(policy: string): string {
  const name = policyName(policy);
  return (FIRST_NAMES.get(name) ?? name) + policy.slice(name.length);
}

export function isSamePolicy(a: string, b: string): boolean {
  return policyIdentity(a) === policyIdentity(b);
}

/** Each policy once, by its present name, for lists to choose from. */
export function presentPolicies<Card extends { readonly name: string }>(cards: readonly Card[]): Card[] {
  const former = new Set(cards.map(({ name }) => FIRST_NAMES.get(name)));
  return cards.filter(({ name }) => !former.has(name));
}
