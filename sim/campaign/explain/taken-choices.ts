import { choiceIdentity, type Chooser } from "../../engine/kernel/choices.ts";

/** A choice that a run made. */
export interface TakenChoice {
  /** The name with which a plan sets it by hand. */
  readonly identity: string;
  /** The kind of the choice, such as `net/n1>n2/delay`. */
  readonly site: string;
  /** The operation or background work that it belongs to. */
  readonly activity: string;
  readonly quantile: number;
  readonly timeUs: number;
  /** How many events had been recorded before. The choice was usually made for the last of them. */
  readonly eventCount: number;
}

type WrapChooser = (usual: Chooser, nowUs: () => number) => Chooser;

/** Adds every choice of a run to `taken`, in order. */
export function notingChoices(taken: TakenChoice[], eventCount: () => number): WrapChooser {
  return (usual, nowUs) => ({
    quantile(site, cause, ordinal) {
      const quantile = usual.quantile(site, cause, ordinal);
      taken.push({
        identity: choiceIdentity(site, cause, ordinal),
        site: site.label,
        activity: cause.label,
        quantile,
        timeUs: nowUs(),
        eventCount: eventCount(),
      });
      return quantile;
    },
  });
}

/** Keeps the first choices of a run, and makes all later ones with another chooser. */
export function redrawnAfter(choiceCount: number, others: Chooser): WrapChooser {
  let taken = 0;
  return (usual) => ({
    quantile: (site, cause, ordinal) =>
      (taken++ < choiceCount ? usual : others).quantile(site, cause, ordinal),
  });
}
