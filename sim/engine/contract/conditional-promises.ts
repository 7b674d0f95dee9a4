import type { Excuse } from "./invariant.ts";
import type { SubjectGuarantees } from "./system.ts";

/**
 * Finds the probe that ended a conditional guarantee in this run, such as the probe for a failover. A violation of that guarantee
 * is then a measurement. In runs where the probe did not fire, it is a failure.
 *
 * @param reached the probes that fired
 * @returns a function that gives the probe for an invariant, or undefined if its guarantee holds or never existed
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

/** The probes that ended conditional guarantees, in the order of `promisesUntil`, each with the time at which it first fired. */
export function excusesOf(
  guarantees: SubjectGuarantees | undefined,
  reached: ReadonlyMap<string, number>,
): Excuse[] {
  return Object.keys(guarantees?.promisesUntil ?? {}).flatMap((probe) => {
    const atUs = reached.get(probe);
    return atUs === undefined ? [] : [{ probe, atUs }];
  });
}

/** When a conditional guarantee ended: the first time that one of its probes fired, or Infinity if none did. */
export function promiseEndUs(
  { promisesUntil = {} }: SubjectGuarantees,
  excuses: readonly Excuse[],
  invariant: string,
): number {
  const ending = excuses.filter(({ probe }) => promisesUntil[probe]?.includes(invariant) === true);
  return Math.min(...ending.map(({ atUs }) => atUs));
}

/** The invariants that a subject guarantees only until some probe fires. */
export function promisedUntil({ promisesUntil = {} }: SubjectGuarantees): readonly string[] {
  return Object.values(promisesUntil).flatMap((conditional) => conditional ?? []);
}
