import type { Excuse } from "./invariant.ts";
import type { PolicyCard } from "./system.ts";

/**
 * Finds the probe that ended a promise of a policy in this run, such as the probe of a failover. From then on
 * a violation of that promise is a measurement, as if the policy had not made it. In all other runs it is a
 * failure.
 *
 * @param reached the probes that fired
 * @returns the probe, or undefined if the promise holds or never existed
 */
export function endedPromises(
  card: PolicyCard | undefined,
  reached: Pick<ReadonlySet<string>, "has">,
): (invariant: string) => string | undefined {
  const conditions = Object.entries(card?.promisesUntil ?? {});
  const always = card?.promises ?? [];
  return (invariant) => {
    if (always.includes(invariant)) return undefined;
    return conditions.find(([probe, promises]) => reached.has(probe) && promises?.includes(invariant))?.[0];
  };
}

/** The probes that ended promises of the policy, in the order of its card, and when each fired first. */
export function excusesOf(card: PolicyCard | undefined, reached: ReadonlyMap<string, number>): Excuse[] {
  return Object.keys(card?.promisesUntil ?? {}).flatMap((probe) => {
    const atUs = reached.get(probe);
    return atUs === undefined ? [] : [{ probe, atUs }];
  });
}

/** When a promise of the policy ended: the first of the probes that end it. `Infinity` if none fired. */
export function promiseEndUs(
  { promisesUntil = {} }: PolicyCard,
  excuses: readonly Excuse[],
  invariant: string,
): number {
  const ending = excuses.filter(({ probe }) => promisesUntil[probe]?.includes(invariant) === true);
  return Math.min(...ending.map(({ atUs }) => atUs));
}

/** The promises that a policy makes for some runs only. */
export function promisedUntil({ promisesUntil = {} }: PolicyCard): readonly string[] {
  return Object.values(promisesUntil).flatMap((conditional) => conditional ?? []);
}
