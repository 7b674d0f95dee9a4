import type { Excuse } from "./invariant.ts";
import type { SubjectGuarantees } from "./system.ts";

/**
 * Finds the probe that ended a promise of a subject in this run, such as the probe of a failover. From then on
 * a violation of that promise is a measurement, as if the subject had not made it. In all other runs it is a
 * failure.
 *
 * @param reached the probes that fired
 * @returns the probe, or undefined if the promise holds or never existed
 */
export function endedPromises(
  guarantees: SubjectGuarantees | undefined,
  reached: Pick<ReadonlySet<string>, "has">,
): (invariant: string) => string | undefined {
  const conditions = Object.entries(guarantees?.promisesUntil ?? {});
  const always = guarantees?.promises ?? [];
  return (invariant) => {
    if (always.includes(invariant)) return undefined;
    return conditions.find(([probe, promises]) => reached.has(probe) && promises?.includes(invariant))?.[0];
  };
}

/** The probes that ended promises of the subject, in the order of `promisesUntil`, and when each fired first. */
export function excusesOf(
  guarantees: SubjectGuarantees | undefined,
  reached: ReadonlyMap<string, number>,
): Excuse[] {
  return Object.keys(guarantees?.promisesUntil ?? {}).flatMap((probe) => {
    const atUs = reached.get(probe);
    return atUs === undefined ? [] : [{ probe, atUs }];
  });
}

/** When a promise of the subject ended: the first of the probes that end it. `Infinity` if none fired. */
export function promiseEndUs(
  { promisesUntil = {} }: SubjectGuarantees,
  excuses: readonly Excuse[],
  invariant: string,
): number {
  const ending = excuses.filter(({ probe }) => promisesUntil[probe]?.includes(invariant) === true);
  return Math.min(...ending.map(({ atUs }) => atUs));
}

/** The promises that a subject makes for some runs only. */
export function promisedUntil({ promisesUntil = {} }: SubjectGuarantees): readonly string[] {
  return Object.values(promisesUntil).flatMap((conditional) => conditional ?? []);
}
