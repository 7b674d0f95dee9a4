import type { Cause } from "./cause.ts";
import { finalize, fold, keysFromSeed, mixString } from "./mix.ts";

/**
 * Identifies a kind of choice, such as `net/n1>n2/delay`. Create it once with its owner, not for each choice.
 */
export interface Site {
  readonly label: string;
  readonly hash: number;
}

/**
 * Makes every choice of a run. A choice is a quantile in [0, 1). An increasing function turns it into a
 * delay, a loss or an order. So 0 is always the mildest outcome, and shrinking lowers choices.
 */
export interface Chooser {
  quantile(site: Site, cause: Cause, ordinal: number): number;
}

export function site(label: string): Site {
  return { label, hash: mixString(2, label) };
}

/** The name with which a plan overrides one choice: `net/n1>n2/delay c1#17 0`. */
export function choiceIdentity(place: Site, cause: Cause, ordinal: number): string {
  return `${place.label} ${cause.label} ${ordinal}`;
}

const TWO_TO_32 = 4294967296;

/** Each value is a pure function of the seed and the choice's identity. */
export function createSeededChooser(seed: number): Chooser {
  const { k0, k1 } = keysFromSeed(seed);
  return {
    quantile: (place, cause, ordinal) =>
      finalize(fold(fold(place.hash ^ k0, cause.hash ^ k1), ordinal)) / TWO_TO_32,
  };
}

/** Makes every choice as mild as possible. */
export const mildestChooser: Chooser = { quantile: () => 0 };

/** Reports which of the plan's overridden choices the run applied. */
export interface HandSetChoices {
  readonly appliedCount: number;
  /**
   * The identities of the overridden choices that the run never made, in the order in which the plan lists
   * them.
   */
  readonly notApplied: readonly string[];
}

export interface OverridingChooser extends Chooser {
  handSet(): HandSetChoices;
}

/** Wraps a chooser so that the given quantiles override its choices, by choice identity. */
export function createOverridingChooser(
  chooser: Chooser,
  overrides: Readonly<Record<string, number>>,
): OverridingChooser {
  const byIdentity = new Map(Object.entries(overrides));
  // Having no overrides is the usual case, so avoid the lookup on every choice.
  if (byIdentity.size === 0) return { handSet: () => ({ appliedCount: 0, notApplied: [] }), ...chooser };
  const applied = new Set<string>();
  return {
    quantile(place, cause, ordinal) {
      const identity = choiceIdentity(place, cause, ordinal);
      const given = byIdentity.get(identity);
      if (given === undefined) return chooser.quantile(place, cause, ordinal);
      applied.add(identity);
      return given;
    },
    handSet: () => ({
      appliedCount: applied.size,
      notApplied: [...byIdentity.keys()].filter((identity) => !applied.has(identity)),
    }),
  };
}
