import { choiceIdentity, type Chooser } from "../../engine/kernel/choices.ts";

export interface TakenChoice {
  /** The key under which a plan's `choices` can fix this choice's value. */
  readonly identity: string;
  /** The kind of the choice, such as `net/n1>n2/delay`. */
  readonly site: string;
  /** The operation or background task that made the choice. */
  readonly activity: string;
  readonly quantile: number;
  readonly timeUs: number;
  /**
   * The number of trace events recorded before the choice. The choice was usually made while handling the
   * last of those events.
   */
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

/** Keeps a run's first `choiceCount` choices, and takes all later ones from another chooser. */
export function redrawnAfter(choiceCount: number, others: Chooser): WrapChooser {
  return (usual) => {
    let taken = 0;
    return {
      quantile: (site, cause, ordinal) =>
        (taken++ < choiceCount ? usual : others).quantile(site, cause, ordinal),
    };
  };
}
