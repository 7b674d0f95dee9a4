/**
 * The cause of a trial's finding is its identity in baselines, `accept`, SARIF and grouping. It is a text that users can copy, with a rule
 * and all the places that were damaged: `lost-update: accounts.balance, accounts.note`.
 *
 * Causes are compared place by place. So a change that damages another column is new, and a partial repair is not.
 */

export function causeText(rule: string, places: readonly string[]): string {
  return `${rule}: ${[...new Set(places)].sort().join(", ")}`;
}

/** False for the name of a route, a pair or a job. */
export const isCauseText = (text: string): boolean => text.includes(": ");

/** One cause for each damaged place. */
export function splitCause(cause: string): string[] {
  if (!isCauseText(cause)) return [cause];
  const colon = cause.indexOf(": ");
  const places = cause.slice(colon + 1).split(",");
  return places.map((place) => causeText(cause.slice(0, colon).trim(), [place.trim()]));
}

/** A handler that stores a redelivered event twice also does so after each fault that provokes a redelivery. */
const asRedelivery = (cause: string): string =>
  cause.replace(/^(stored-twice after) [^:]+/, "$1 a redelivery");

/** Whether the known causes, taken together, name all of its damage. */
export function isCoveredBy(known: readonly string[], cause: string): boolean {
  const parts = new Set(known.flatMap(splitCause));
  return splitCause(cause).every((part) => parts.has(part) || parts.has(asRedelivery(part)));
}
